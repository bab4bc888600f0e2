package io.synap.server.simulation.workload;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.simulation.client.ClientConnection;
import io.synap.server.simulation.client.HttpConnection;
import io.synap.server.simulation.client.RespConnection;
import io.synap.server.simulation.client.WebSocketConnection;
import io.synap.server.testkit.RespClient.ErrorReply;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A client that keeps its connections, reconnects, follows MOVED and retries as the client libraries do. Confined to one
 * simulated thread at a time. The seed chooses each option that a workload does not set.
 *
 * <p>A <em>pinned</em> client stays with one member, whereas the others change the member after each failure. A
 * <em>patient</em> client has no timeout, so it detects a request that is never answered.
 */
final class ClusterClient {
    /** The protocol of a client. */
    enum Transport {
        RESP,
        HTTP,
        WEBSOCKET
    }

    private static final int UNPINNED = -1;
    private static final int PATIENT = 0;
    private static final int REDIRECTS_MAX = 3;
    private static final Duration KEEPALIVE_INTERVAL = Duration.ofSeconds(4);

    /** The prefixes of the RESP errors which promise that nothing was executed. */
    private static final List<String> RESP_REFUSALS = Stream.concat(
                    Stream.of("EXECABORT "),
                    Arrays.stream(ErrorCode.values())
                            .filter(ErrorCode::retryIsSafe)
                            .map(ClusterClient::respPrefix))
            .toList();

    /** The final errors that correct requests of the workloads can receive. */
    private static final List<ErrorCode> REJECTIONS = List.of(
            ErrorCode.CROSS_SLOT, ErrorCode.LEASE_LOST, ErrorCode.MESSAGE_NOT_FOUND, ErrorCode.SUBSCRIPTION_NOT_FOUND);

    final String name;

    private final WorkloadContext context;
    private final String sessionPrefix;
    private final Map<String, ClientConnection> connections = new TreeMap<>();

    private Transport transport;
    private int pinnedIndex = UNPINNED;
    private int timeoutMillis;
    private int retriesMax;
    private boolean numbered;

    private String home = "";
    private String redirect = "";
    private long lastNumber;

    /** The requests whose current attempt has been sent and has no reply. */
    private final List<Request> inFlight = new ArrayList<>();

    ClusterClient(WorkloadContext context, String role) {
        this.context = context;
        name = role + context.nextId();
        sessionPrefix = HexFormat.of().toHexDigits(context.random.nextLong());
        transport = context.pick(List.of(Transport.values()));
        timeoutMillis = context.pick(List.of(300, 1000, 3000, PATIENT, PATIENT));
        retriesMax = context.pick(List.of(0, 2, 6));
        numbered = !context.oneIn(3);
        context.clients.add(this);
    }

    ClusterClient over(Transport... choices) {
        transport = context.pick(List.of(choices));
        return this;
    }

    ClusterClient overJson() {
        return over(Transport.HTTP, Transport.WEBSOCKET);
    }

    ClusterClient pinnedTo(int memberIndex) {
        pinnedIndex = memberIndex;
        return this;
    }

    ClusterClient patient() {
        return timeout(PATIENT);
    }

    ClusterClient timeout(int millis) {
        timeoutMillis = millis;
        return this;
    }

    ClusterClient retries(int count) {
        retriesMax = count;
        return this;
    }

    /** Sets whether writes over HTTP and WebSocket carry a session number or a retry ID. */
    ClusterClient numbered(boolean enabled) {
        numbered = enabled;
        return this;
    }

    Transport transport() {
        return transport;
    }

    /** Creates a request, so that a checker can record it before it is executed. */
    Request prepare(Command command) {
        Request request = context.newRequest(name, command);
        request.number = ++lastNumber;
        return request;
    }

    Request call(Command command) throws InterruptedException {
        Request request = prepare(command);
        execute(List.of(request));
        return request;
    }

    /** Repeats a command that can be executed several times, within the liveness bound. */
    Request callUntilSuccess(Command command) throws InterruptedException {
        long since = context.timestamp();
        while (true) {
            Request request = call(command);
            if (request.succeeded()) {
                return request;
            }
            context.requireProgress(since, () -> "a request still fails: " + request);
            Thread.sleep(250);
        }
    }

    /** Executes requests for one key as a pipeline, until each has its outcome. */
    void execute(List<Request> pipeline) throws InterruptedException {
        List<Request> open = new ArrayList<>(pipeline);
        int redirects = 0;
        int retries = 0;
        redirect = "";
        while (!open.isEmpty()) {
            attempt(open, redirect.isEmpty() ? chooseHome() : redirect);
            open.removeIf(request -> !request.isPending());
            boolean isRedirected = !redirect.isEmpty() && redirects++ < REDIRECTS_MAX;
            if (!open.isEmpty() && !isRedirected && pinnedIndex == UNPINNED) {
                disconnect();
            }
            boolean mayContinue = isRedirected || retries++ < retriesMax;
            for (Request request : open) {
                if (!mayContinue || (request.unresolvedAttempts > 0 && !isRepeatable(request))) {
                    giveUp(request);
                }
            }
            open.removeIf(request -> !request.isPending());
            if (!open.isEmpty() && !isRedirected) {
                Thread.sleep(context.random.nextInt(10 << Math.min(2 * retries, 8)));
            }
        }
        pipeline.forEach(request -> context.count(request.outcome.name().toLowerCase(Locale.ROOT)));
    }

    /** Counts an attempt without sending it, and returns its JSON envelope. */
    String withholdAttempt(Request request) {
        request.attempts++;
        return envelope(request, request);
    }

    /** Sends a withheld attempt to any member, on a connection of its own. Any reply is valid. */
    void deliverWithheld(String envelope) {
        String member = context.pick(context.members());
        trace("a withheld attempt goes to " + member + ": " + envelope);
        try (HttpConnection connection = new HttpConnection(context.network, member, Duration.ofSeconds(1))) {
            trace("the withheld attempt -> "
                    + connection.request("POST", "/api/v1/command", envelope).body());
        } catch (IOException e) {
            trace("has no connection to " + member + ": " + e);
        }
    }

    private boolean isRepeatable(Request request) {
        return switch (request.command.retry()) {
            case ALWAYS -> true;
            case WITH_NUMBER, WITH_RETRY_ID -> numbered && transport != Transport.RESP;
            case NEVER -> false;
        };
    }

    private void giveUp(Request request) {
        if (request.unresolvedAttempts == 0) {
            request.fail(context.timestamp());
        } else {
            request.outcome = Request.Outcome.UNKNOWN;
        }
    }

    private String chooseHome() {
        List<String> members = context.members();
        if (!members.contains(home) || context.oneIn(200)) {
            disconnect();
        }
        if (!connections.containsKey(home)) {
            home = pinnedIndex == UNPINNED ? context.pick(members) : members.get(pinnedIndex % members.size());
        }
        return home;
    }

    private void attempt(List<Request> requests, String member) throws InterruptedException {
        redirect = "";
        try {
            ClientConnection connection = connect(member);
            setTimeout(connection, member, requests);
            switch (transport) {
                case RESP -> exchangeResp((RespConnection) connection, member, requests);
                case HTTP -> exchangeHttp((HttpConnection) connection, member, requests);
                case WEBSOCKET -> exchangeWebSocket((WebSocketConnection) connection, member, requests);
            }
        } catch (IOException e) {
            trace("has no connection to " + member + ": " + e);
            requests.stream().filter(Request::isPending).forEach(request -> request.error = e.toString());
            inFlight.forEach(request -> onUnresolved(request, e instanceof EOFException));
            inFlight.clear();
            disconnect(member);
        }
        Request previous = null;
        for (Request request : requests) {
            if (request.succeeded() && request.attempts == 1) {
                request.predecessor = previous;
                previous = request;
            }
        }
    }

    private ClientConnection connect(String member) throws IOException {
        ClientConnection connection = connections.get(member);
        if (connection == null) {
            Duration timeout = timeoutMillis == PATIENT ? KEEPALIVE_INTERVAL : Duration.ofMillis(timeoutMillis);
            connection = switch (transport) {
                case RESP -> new RespConnection(context.network, member, timeout);
                case HTTP -> new HttpConnection(context.network, member, timeout);
                case WEBSOCKET ->
                    new WebSocketConnection(
                            context.network, member, context.oneIn(3) ? "/ws" : "/ws?leader_lost=reply", timeout);
            };
            connections.put(member, connection);
        }
        return connection;
    }

    private void setTimeout(ClientConnection connection, String member, List<Request> requests) {
        Duration wait = Duration.ofMillis(requests.getFirst().command.waitMillis());
        if (timeoutMillis != PATIENT) {
            connection.setReadTimeout(wait.plusMillis(timeoutMillis), () -> false);
            return;
        }
        long due = context.timestamp() + wait.toNanos();
        connection.setReadTimeout(KEEPALIVE_INTERVAL, () -> {
            context.requireProgress(due, () -> member + " has not answered over " + transport + ": " + requests);
            return context.members().contains(member);
        });
    }

    private void exchangeResp(RespConnection connection, String member, List<Request> requests)
            throws IOException, InterruptedException {
        List<@Nullable Object> preludeReplies = new ArrayList<>();
        for (List<String> step : requests.getFirst().command.prelude()) {
            Object reply = connection.call(step.toArray(String[]::new));
            trace("RESP " + member + " " + String.join(" ", step) + " -> " + reply);
            if (reply instanceof ErrorReply error) {
                onRespError(requests.getFirst(), error.message());
                disconnect(member);
                return;
            }
            preludeReplies.add(reply);
            // The pause lets other writes and faults happen inside the transaction.
            Thread.sleep(context.oneIn(4) ? context.random.nextInt(400) : 0);
        }
        for (Request request : requests) {
            onSend(request, member);
            connection.send(request.command.resp().toArray(String[]::new));
        }
        for (Request request : requests) {
            Object reply = connection.receive();
            if (reply instanceof ErrorReply error) {
                onRespError(request, error.message());
            } else if (preludeReplies.isEmpty()) {
                onSuccess(request, request.command.respDecoder().decode(reply));
            } else if (reply instanceof List<?> results && results.stream().allMatch(ErrorReply.class::isInstance)) {
                // If the first write of a transaction is refused, all later ones get the same error.
                onRespError(request, ((ErrorReply) results.getFirst()).message());
            } else {
                preludeReplies.add(reply);
                onSuccess(request, request.command.respDecoder().decode(preludeReplies));
            }
        }
        if (!preludeReplies.isEmpty() && !requests.getFirst().succeeded()) {
            disconnect(member);
        }
    }

    private void exchangeHttp(HttpConnection connection, String member, List<Request> requests) throws IOException {
        for (Request request : requests) {
            onSend(request, member);
            List<String> route = request.command.route();
            if (route.isEmpty()
                    || (numbered && (request.command.retry() != Command.Retry.ALWAYS || context.oneIn(2)))) {
                onEnvelope(
                        request,
                        connection
                                .request("POST", "/api/v1/command", envelope(request, requests.getFirst()))
                                .json());
            } else {
                HttpConnection.Response response = connection.request(route.get(0), route.get(1), route.get(2));
                JsonNode body = response.json();
                if (response.status() < 300 || body.path("code").asText().equals(ErrorCode.KEY_NOT_FOUND.name())) {
                    onSuccess(request, request.command.jsonDecoder().decode(body));
                } else {
                    onJsonError(request, body);
                }
            }
            if (!connection.isReusable()) {
                disconnect(member);
                return;
            }
        }
    }

    private void exchangeWebSocket(WebSocketConnection connection, String member, List<Request> requests)
            throws IOException {
        for (Request request : requests) {
            onSend(request, member);
            connection.send(envelope(request, requests.getFirst()));
        }
        while (!inFlight.isEmpty()) {
            JsonNode reply = connection.receive();
            if (!reply.has("subscription")) {
                Request request = inFlight.stream()
                        .filter(sent -> sent.number == reply.path("request_id").asLong())
                        .findFirst()
                        .orElseThrow(() -> new AssertionError(name + " has received a reply to no request: " + reply));
                onEnvelope(request, reply);
            }
        }
    }

    private String envelope(Request request, Request oldestOpen) {
        String attempt = ",'attempt':" + request.attempts;
        String retryFields = switch (request.command.retry()) {
            case WITH_NUMBER ->
                ",'session':'" + sessionPrefix + sessionPrefix + "','number':" + request.number + ",'answered_below':"
                        + oldestOpen.number + attempt;
            case WITH_RETRY_ID ->
                ",'retry_id':'" + sessionPrefix + HexFormat.of().toHexDigits(request.number) + "'" + attempt;
            case ALWAYS, NEVER -> "";
        };
        return Command.jsonObject("'command':'" + request.command.name() + "','request_id':'" + request.number + "'"
                + (numbered ? retryFields : "") + ",'payload':" + request.command.payload());
    }

    private void onSend(Request request, String member) {
        request.attempts++;
        request.member = member;
        request.abandonedAt = Request.NEVER;
        inFlight.add(request);
        trace("#" + request.number + " " + transport
                + (numbered && transport != Transport.RESP ? " attempt " + request.attempts : "") + " to " + member
                + ": " + request.command);
    }

    private void onEnvelope(Request request, JsonNode reply) {
        JsonNode results = reply.path("payload").path("results");
        if (!reply.path("success").asBoolean()) {
            onJsonError(request, reply);
        } else if (!results.isEmpty() && results.findValues("code").size() == results.size()) {
            onJsonError(request, results.get(0));
        } else {
            onSuccess(request, request.command.jsonDecoder().decode(reply.path("payload")));
        }
    }

    private void onSuccess(Request request, @Nullable Object value) {
        inFlight.remove(request);
        request.succeed(value, context.timestamp());
        trace("#" + request.number + " -> " + value);
    }

    private void onJsonError(Request request, JsonNode reply) {
        String code = reply.path("code").asText();
        onError(
                request,
                code.isEmpty() ? ErrorCode.INTERNAL : ErrorCode.valueOf(code),
                code + " "
                        + reply.path(reply.has("detail") ? "detail" : "error").asText());
    }

    private void onRespError(Request request, String message) {
        if (message.startsWith("MOVED ")) {
            redirect = message.substring(message.lastIndexOf(' ') + 1, message.lastIndexOf(':'));
        }
        ErrorCode code;
        if (message.contains(ErrorCode.STORAGE_FAILED.message())) {
            // This error shares its prefix with DISK_FULL.
            code = ErrorCode.STORAGE_FAILED;
        } else if (RESP_REFUSALS.stream().anyMatch(message::startsWith)) {
            // All refusals are handled alike, so one code stands for them.
            code = ErrorCode.NO_LEADER;
        } else if (message.matches("ERR .*\\bmay\\b.*") && !message.startsWith(respPrefix(ErrorCode.LEADER_LOST))) {
            // The outcome is unknown for the reason that the message gives, and no member has abandoned the request.
            code = ErrorCode.DURABILITY_UNKNOWN;
        } else {
            code = Arrays.stream(ErrorCode.values())
                    .filter(known -> message.startsWith(respPrefix(known)))
                    .findFirst()
                    .orElse(ErrorCode.INTERNAL);
        }
        onError(request, code, message);
    }

    private static String respPrefix(ErrorCode code) {
        return code.respPrefix() + " " + (code.respPrefix().equals("ERR") ? code.message() : "");
    }

    private void onError(Request request, ErrorCode code, String message) {
        inFlight.remove(request);
        request.error = message;
        trace("#" + request.number + " -> " + message);
        if (code.kind() == ErrorCode.Kind.INDETERMINATE || code == ErrorCode.STORAGE_FAILED) {
            onUnresolved(request, code == ErrorCode.LEADER_LOST);
        } else if (REJECTIONS.contains(code)) {
            if (code.kind() == ErrorCode.Kind.REJECTED) {
                // A session remembers a rejection, so it is the result of all attempts.
                request.unresolvedAttempts = 0;
            }
            giveUp(request);
        } else if (!code.retryIsSafe()) {
            throw new AssertionError("a valid request has received an unexpected error: " + request);
        }
    }

    private void onUnresolved(Request request, boolean isAbandonedByMember) {
        request.unresolvedAttempts++;
        if (isAbandonedByMember && request.unresolvedAttempts == 1) {
            request.abandonedAt = context.timestamp();
        }
    }

    private void trace(String message) {
        context.simulator.trace(name, message);
    }

    private void disconnect(String member) {
        ClientConnection connection = connections.remove(member);
        if (connection != null) {
            connection.close();
        }
    }

    void disconnect() {
        connections.values().forEach(ClientConnection::close);
        connections.clear();
    }

    void close() {
        disconnect();
        context.clients.remove(this);
    }
}
