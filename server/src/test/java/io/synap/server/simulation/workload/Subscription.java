package io.synap.server.simulation.workload;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.simulation.client.ClientConnection;
import io.synap.server.simulation.client.HttpConnection;
import io.synap.server.simulation.client.WebSocketConnection;
import java.io.IOException;
import java.time.Duration;

/** A subscription on a connection of its own, over WebSocket or server-sent events. Confined to one simulated thread. */
final class Subscription {
    private static final Duration KEEPALIVE_INTERVAL = Duration.ofSeconds(2);

    /** Receives the messages of a subscription. */
    interface Listener {
        void onConfirmed(JsonNode confirmation);

        /** Returns whether the subscription continues. */
        boolean onMessage(JsonNode message) throws InterruptedException;
    }

    private interface MessageSource {
        JsonNode next() throws IOException;
    }

    private final WorkloadContext context;
    private final String name;
    private final Listener listener;
    private final String member;

    /** Chooses a member. */
    Subscription(WorkloadContext context, String name, Listener listener) {
        this.context = context;
        this.name = name;
        this.listener = listener;
        member = context.pick(context.members());
    }

    /** Subscribes with a command, and returns when the subscription has ended. */
    void runOverWebSocket(String command, String fields) throws InterruptedException {
        trace("WEBSOCKET to " + member + ": " + command + " " + fields);
        String path = context.oneIn(2) ? "/ws" : "/ws?leader_lost=reply";
        try (WebSocketConnection connection =
                new WebSocketConnection(context.network, member, path, KEEPALIVE_INTERVAL)) {
            keepAlive(context, connection, member);
            connection.send(
                    Command.jsonObject("'command':'" + command + "','request_id':'1','payload':{" + fields + "}"));
            JsonNode reply = connection.receive();
            if (reply.path("success").asBoolean()) {
                deliver(reply.path("payload"), connection::receive);
            } else {
                onError(reply);
            }
        } catch (IOException e) {
            trace("has no connection to " + member + ": " + e);
        }
    }

    /** Subscribes to an event stream, and returns when it has ended. */
    void runOverSse(String path) throws InterruptedException {
        trace("SSE to " + member + ": " + path);
        try (HttpConnection connection = new HttpConnection(context.network, member, KEEPALIVE_INTERVAL)) {
            keepAlive(context, connection, member);
            HttpConnection.Response response = connection.openEventStream("/api/v1" + Command.escape(path));
            if (response.status() == 200) {
                deliver(connection.nextEvent(), connection::nextEvent);
            } else {
                onError(response.json());
            }
        } catch (IOException e) {
            trace("has no connection to " + member + ": " + e);
        }
    }

    /** Lets reads wait until the end of the run, so that a reconnect cannot hide a stalled subscription. */
    static void keepAlive(WorkloadContext context, ClientConnection connection, String member) {
        connection.setReadTimeout(
                KEEPALIVE_INTERVAL,
                () -> !context.isVerified() && context.members().contains(member));
    }

    private void deliver(JsonNode confirmation, MessageSource source) throws IOException, InterruptedException {
        trace("-> " + confirmation);
        listener.onConfirmed(confirmation);
        JsonNode message;
        do {
            message = source.next();
            if (message.path("type").asText().equals("end")) {
                onError(message);
                return;
            }
            trace("receives " + message);
            context.count("pushed messages");
        } while (listener.onMessage(message));
    }

    private void onError(JsonNode error) {
        trace("-> " + error);
        ErrorCode code = ErrorCode.valueOf(error.path("code").asText());
        if (!code.retryIsSafe() && code != ErrorCode.LEADER_LOST && code != ErrorCode.STORAGE_FAILED) {
            throw new AssertionError(name + " has received an unexpected error from " + member + ": " + error);
        }
    }

    private void trace(String message) {
        context.simulator.trace(name, message);
    }
}
