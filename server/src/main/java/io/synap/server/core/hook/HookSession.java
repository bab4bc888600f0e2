package io.synap.server.core.hook;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.ConnectionAuthState;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.core.value.JsonObjectReader;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The hook state of a connection or of a single request. Confined to its event loop. */
public final class HookSession {
    /** A forwarding header that says nothing about the client. */
    public static final String EMPTY_HEADER =
            Base64.getEncoder().encodeToString("{\"client\":{}}".getBytes(StandardCharsets.UTF_8));

    private static final int INFO_BYTES_MAX = 1024;

    private enum State {
        /** The connect hook is due. */
        NEW,
        ASKING,
        /** The backend has allowed the connection, or may have. */
        KNOWN,
        /** No hook is due. */
        SETTLED
    }

    private final HookClient hookClient;

    /** The client fields of every hook call. */
    private final ObjectNode client;

    private State state;
    private boolean ended;
    private String user = "";
    private @Nullable ConnectResponse connectResponse;
    private @Nullable SynapException refusal;

    private HookSession(HookClient hookClient, ObjectNode client, State state) {
        this.hookClient = hookClient;
        this.client = client;
        this.state = state;
    }

    /**
     * @param transport {@code http} for a single request, which has no connect hook
     * @param headers gives the values of a header of the request
     */
    public static HookSession of(
            HookClient hookClient, String transport, String address, Function<String, List<String>> headers) {
        HookSettings settings = hookClient.settings();
        ObjectNode client = JsonNodeFactory.instance.objectNode();
        client.put("client", UUID.randomUUID().toString());
        client.put("transport", transport).put("address", address);
        ObjectNode chosen = client.putObject("headers");
        for (String name : settings.headers()) {
            if (!headers.apply(name).isEmpty()) {
                chosen.put(name, String.join(", ", headers.apply(name)));
            }
        }
        ObjectNode cookies = client.putObject("cookies");
        for (String cookie : String.join(";", headers.apply("cookie")).split(";", -1)) {
            String[] parts = cookie.strip().split("=", 2);
            // A browser sends the cookie with the longest path first.
            if (parts.length == 2 && settings.cookies().contains(parts[0]) && !cookies.has(parts[0])) {
                cookies.put(parts[0], parts[1]);
            }
        }
        return new HookSession(
                hookClient, client, settings.onConnect() && !transport.equals("http") ? State.NEW : State.SETTLED);
    }

    /** The hook session as a header for another shard group, which calls no connect or disconnect hook for it. */
    public String toForwardingHeader() {
        ObjectNode all = JsonNodeFactory.instance.objectNode().set("client", client);
        if (connectResponse != null) {
            all.put("answered", connectResponse.answeredMillis()).set("answer", connectResponse.answer());
        }
        return Base64.getEncoder().encodeToString(all.toString().getBytes(StandardCharsets.UTF_8));
    }

    /** Continues what {@link #toForwardingHeader} has described. */
    public static HookSession fromForwardingHeader(HookClient hookClient, String header, ConnectionAuthState who) {
        JsonNode all = BoundedJsonParser.read(Base64.getDecoder().decode(header));
        HookSession hookSession = new HookSession(hookClient, (ObjectNode) all.path("client"), State.SETTLED);
        if (all.has("answer")) {
            hookSession.apply(
                    ConnectResponse.read(
                            JsonObjectReader.of(all.get("answer")),
                            all.path("answered").asLong()),
                    who);
        }
        return hookSession;
    }

    /** Whether the request has one of the headers or cookies that the backend is given. */
    public boolean hasHookCredentials() {
        return !client.path("headers").isEmpty() || !client.path("cookies").isEmpty();
    }

    /** Whether the backend has yet to allow the connection. It is not asked about users and keys of the server. */
    public boolean isDue(ClientIdentity identity) {
        return (state == State.NEW && !identity.hasAccount()) || state == State.ASKING || refusal != null;
    }

    /** Whether the connection must end, because the backend has not allowed it. */
    public boolean isRefused() {
        return refusal != null;
    }

    /**
     * Calls the connect hook, and changes who the client is as the backend says.
     *
     * @throws SynapException the result of an earlier call that has not allowed it, or as {@link HookClient#authorize}
     */
    public CompletableFuture<?> connect(ConnectionAuthState who) {
        if (refusal != null) {
            throw refusal;
        }
        CompletableFuture<ConnectResponse> answer;
        try {
            answer = hookClient.authorize(
                    HookType.CONNECT,
                    newHookRequest(HookType.CONNECT, who.identity().user()),
                    fields -> ConnectResponse.read(fields, hookClient.clock().millis()));
        } catch (SynapException overloaded) {
            refusal = overloaded;
            throw overloaded;
        }
        state = State.ASKING;
        hookClient.connecting();
        return answer.whenComplete((given, failure) -> answered(given, failure, who));
    }

    private void answered(@Nullable ConnectResponse given, @Nullable Throwable failure, ConnectionAuthState who) {
        state = State.KNOWN;
        if (given != null) {
            apply(given, who);
        } else if (failure != null) {
            refusal =
                    failure.getCause() instanceof SynapException known ? known : new SynapException(ErrorCode.INTERNAL);
        }
        user = who.identity().user();
        if (ended || refusal != null) {
            end();
        }
    }

    private void apply(ConnectResponse given, ConnectionAuthState who) {
        connectResponse = given;
        HookSettings settings = hookClient.settings();
        who.limit(own -> own.hasAccount() ? own : new HookIdentity(own, given, settings, hookClient.clock()));
    }

    /** The connection has ended, or was not opened after all. Further calls do nothing. */
    public void end() {
        ended = true;
        if (state != State.KNOWN) {
            return;
        }
        state = State.SETTLED;
        // After a failure the backend may have allowed the connection, too late or in an answer that was lost.
        boolean wasRefused = refusal != null && refusal.code() == ErrorCode.HOOK_REFUSED;
        hookClient.disconnected(
                hookClient.settings().onDisconnect() && !wasRefused
                        ? newHookRequest(HookType.DISCONNECT, user).without(List.of("headers", "cookies"))
                        : null);
    }

    /** The fields that every call has. */
    public ObjectNode newHookRequest(HookType hook, String userName) {
        ObjectNode hookRequest = JsonNodeFactory.instance.objectNode().put("type", hook.text());
        hookRequest.put("user", userName.isEmpty() ? null : userName).set("info", info());
        return hookRequest.setAll(client);
    }

    /** The client info from the connect hook; null if none. */
    public @Nullable JsonNode info() {
        return connectResponse == null ? null : connectResponse.info();
    }

    /**
     * The field {@code info} of an answer; null if it is absent.
     *
     * @throws SynapException INVALID_ARGUMENT if it is too large for a member of a room
     */
    public static @Nullable JsonNode info(JsonObjectReader answer) {
        JsonNode info = answer.has("info") ? answer.any("info") : null;
        if (info != null && info.toString().getBytes(StandardCharsets.UTF_8).length > INFO_BYTES_MAX) {
            throw JsonObjectReader.invalid("'info' has at most " + INFO_BYTES_MAX + " bytes");
        }
        return info;
    }
}
