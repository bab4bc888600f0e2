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
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The hook state of a connection or of a single request. Hooks are webhook calls to the application's backend: the
 * connect hook authorizes a connection, and the disconnect hook reports its end. Confined to its event loop.
 */
public final class HookSession {
    /** A forwarding header that says nothing about the client. */
    public static final String EMPTY_HEADER =
            Base64.getEncoder().encodeToString("{\"client\":{}}".getBytes(StandardCharsets.UTF_8));

    private static final int INFO_BYTES_MAX = 1024;

    private enum State {
        /** The connect hook has not been called. While that call is in flight, the state is {@link #CONNECTING}. */
        NEW,
        CONNECTING,
        /** The connect hook has completed, so a disconnect hook may be due. */
        CONNECTED,
        /** No further connect or disconnect hook will be called. */
        SETTLED
    }

    private final HookClient hookClient;

    /** The client fields of every hook call. */
    private final ObjectNode clientFields;

    private State state;

    /**
     * Whether the connection has closed. If the connect hook is still in flight then, the disconnect hook follows its
     * completion.
     */
    private boolean ended;

    private String user = "";
    private @Nullable ConnectResponse connectResponse;

    /** The error of a refused or failed connect hook; null otherwise. */
    private @Nullable SynapException refusal;

    private HookSession(HookClient hookClient, ObjectNode clientFields, State state) {
        this.hookClient = hookClient;
        this.clientFields = clientFields;
        this.state = state;
    }

    /**
     * @param transport {@code http} for a single request, which has no connect hook
     * @param headers looks up the values of a request header
     */
    public static HookSession of(
            HookClient hookClient, String transport, String address, Function<String, List<String>> headers) {
        HookSettings settings = hookClient.settings();
        ObjectNode clientFields = JsonNodeFactory.instance.objectNode();
        clientFields.put("client", UUID.randomUUID().toString());
        clientFields.put("transport", transport).put("address", address);
        ObjectNode selectedHeaders = clientFields.putObject("headers");
        for (String name : settings.headers()) {
            if (!headers.apply(name).isEmpty()) {
                selectedHeaders.put(name, String.join(", ", headers.apply(name)));
            }
        }
        ObjectNode cookies = clientFields.putObject("cookies");
        for (String cookie : String.join(";", headers.apply("cookie")).split(";", -1)) {
            String[] parts = cookie.strip().split("=", 2);
            // Of several cookies with the same name, keep the first: browsers send the one with the most specific path
            // first.
            if (parts.length == 2 && settings.cookies().contains(parts[0]) && !cookies.has(parts[0])) {
                cookies.put(parts[0], parts[1]);
            }
        }
        return new HookSession(
                hookClient,
                clientFields,
                settings.onConnect() && !transport.equals("http") ? State.NEW : State.SETTLED);
    }

    /** The hook session as a header for another shard group, which calls no connect or disconnect hook for it. */
    public String toForwardingHeader() {
        ObjectNode json = JsonNodeFactory.instance.objectNode().set("client", clientFields);
        if (connectResponse != null) {
            json.put("answered", connectResponse.receivedMillis()).set("answer", connectResponse.body());
        }
        return Base64.getEncoder().encodeToString(json.toString().getBytes(StandardCharsets.UTF_8));
    }

    /** Restores a session from the output of {@link #toForwardingHeader}. */
    public static HookSession fromForwardingHeader(
            HookClient hookClient, String header, ConnectionAuthState authState) {
        JsonNode json = BoundedJsonParser.read(Base64.getDecoder().decode(header));
        HookSession hookSession = new HookSession(hookClient, (ObjectNode) json.path("client"), State.SETTLED);
        if (json.has("answer")) {
            hookSession.applyConnectResponse(
                    ConnectResponse.read(
                            JsonObjectReader.of(json.get("answer")),
                            json.path("answered").asLong()),
                    authState);
        }
        return hookSession;
    }

    /** Whether the request has one of the headers or cookies that the backend is given. */
    public boolean hasHookCredentials() {
        return !clientFields.path("headers").isEmpty()
                || !clientFields.path("cookies").isEmpty();
    }

    /**
     * Whether the backend has yet to allow the connection. Clients with a user account or API key of the server skip
     * the hook.
     */
    public boolean needsConnectHook(ClientIdentity identity) {
        return (state == State.NEW && !identity.hasAccount()) || state == State.CONNECTING || refusal != null;
    }

    /** Whether the connection must end, because the backend has not allowed it. */
    public boolean isRefused() {
        return refusal != null;
    }

    /**
     * Calls the connect hook, and updates the client's identity from the response.
     *
     * @throws SynapException the error of an earlier unsuccessful call, or as {@link HookClient#authorize}
     */
    public CompletableFuture<?> connect(ConnectionAuthState authState) {
        if (refusal != null) {
            throw refusal;
        }
        CompletableFuture<ConnectResponse> response;
        try {
            response = hookClient.authorize(
                    HookType.CONNECT,
                    newHookRequest(HookType.CONNECT, authState.identity().user()),
                    fields -> ConnectResponse.read(fields, hookClient.clock().millis()));
        } catch (SynapException e) {
            refusal = e;
            throw e;
        }
        state = State.CONNECTING;
        hookClient.onConnecting();
        return response.whenComplete((accepted, failure) -> onConnectCompleted(accepted, failure, authState));
    }

    private void onConnectCompleted(
            @Nullable ConnectResponse accepted, @Nullable Throwable failure, ConnectionAuthState authState) {
        state = State.CONNECTED;
        if (accepted != null) {
            applyConnectResponse(accepted, authState);
        } else if (failure != null) {
            refusal =
                    failure.getCause() instanceof SynapException cause ? cause : new SynapException(ErrorCode.INTERNAL);
        }
        user = authState.identity().user();
        if (ended || refusal != null) {
            end();
        }
    }

    /**
     * Stores the connect hook's response, and derives the client's identity from it unless the client has a server
     * account.
     */
    private void applyConnectResponse(ConnectResponse accepted, ConnectionAuthState authState) {
        connectResponse = accepted;
        HookSettings settings = hookClient.settings();
        ClientIdentity admitted = authState.identity();
        BooleanSupplier isExpired =
                accepted.expiresMillis() == 0 ? () -> false : hookClient.deadlineAt(accepted.expiresMillis());
        authState.restrictIdentity(identity ->
                identity.hasAccount() ? identity : new HookIdentity(identity, admitted, accepted, settings, isExpired));
    }

    /**
     * Ends the session when its connection closes or fails to open, and triggers the disconnect hook if it is due.
     * Idempotent.
     */
    public void end() {
        ended = true;
        if (state != State.CONNECTED) {
            return;
        }
        state = State.SETTLED;
        // Skip the disconnect hook only after an explicit refusal. After any other failure, the backend may have
        // allowed the connection in a late or lost response.
        boolean wasRefused = refusal != null && refusal.code() == ErrorCode.HOOK_REFUSED;
        hookClient.onDisconnected(
                hookClient.settings().onDisconnect() && !wasRefused
                        ? newHookRequest(HookType.DISCONNECT, user).without(List.of("headers", "cookies"))
                        : null);
    }

    /** Creates a hook request with the fields that are common to all hooks. */
    public ObjectNode newHookRequest(HookType hook, String userName) {
        ObjectNode hookRequest = JsonNodeFactory.instance.objectNode().put("type", hook.text());
        hookRequest.put("user", userName.isEmpty() ? null : userName).set("info", info());
        return hookRequest.setAll(clientFields);
    }

    /** The client info from the connect hook; null if none. */
    public @Nullable JsonNode info() {
        return connectResponse == null ? null : connectResponse.info();
    }

    /**
     * Returns the {@code info} field of a hook response; null if it is absent.
     *
     * @throws SynapException INVALID_ARGUMENT if it exceeds the size limit of presence info
     */
    public static @Nullable JsonNode readInfo(JsonObjectReader response) {
        JsonNode info = response.has("info") ? response.requireNode("info") : null;
        if (info != null && info.toString().getBytes(StandardCharsets.UTF_8).length > INFO_BYTES_MAX) {
            throw JsonObjectReader.invalid("'info' has at most " + INFO_BYTES_MAX + " bytes");
        }
        return info;
    }
}
