package io.synap.server.hook;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.security.ConnectedClient;
import io.synap.server.security.Identity;
import io.synap.server.value.Fields;
import io.synap.server.value.JsonInput;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The hook state of a connection or of a single request. Confined to its event loop. */
public final class Visit {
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

    private final Backend backend;

    /** What every call says about the client. */
    private final ObjectNode client;

    private State state;
    private boolean ended;
    private String user = "";
    private @Nullable Welcome welcome;
    private @Nullable SynapException refusal;

    private Visit(Backend backend, ObjectNode client, State state) {
        this.backend = backend;
        this.client = client;
        this.state = state;
    }

    /**
     * @param transport {@code http} for a single request, which has no connect hook
     * @param headers gives the values of a header of the request
     */
    public static Visit of(Backend backend, String transport, String address, Function<String, List<String>> headers) {
        HookSettings settings = backend.settings();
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
        return new Visit(
                backend, client, settings.onConnect() && !transport.equals("http") ? State.NEW : State.SETTLED);
    }

    /** The hook session as a header for another shard group, which calls no connect or disconnect hook for it. */
    public String passOn() {
        ObjectNode all = JsonNodeFactory.instance.objectNode().set("client", client);
        if (welcome != null) {
            all.put("answered", welcome.answeredMillis()).set("answer", welcome.answer());
        }
        return Base64.getEncoder().encodeToString(all.toString().getBytes(StandardCharsets.UTF_8));
    }

    /** Continues what {@link #passOn} has described. */
    public static Visit passedOn(Backend backend, String header, ConnectedClient who) {
        JsonNode all = JsonInput.read(Base64.getDecoder().decode(header));
        Visit visit = new Visit(backend, (ObjectNode) all.path("client"), State.SETTLED);
        if (all.has("answer")) {
            visit.apply(
                    Welcome.read(
                            Fields.of(all.get("answer")), all.path("answered").asLong()),
                    who);
        }
        return visit;
    }

    /** Whether the request has one of the headers or cookies that the backend is given. */
    public boolean isIntroduced() {
        return !client.path("headers").isEmpty() || !client.path("cookies").isEmpty();
    }

    /** Whether the backend has yet to allow the connection. It is not asked about users and keys of the server. */
    public boolean isDue(Identity identity) {
        return (state == State.NEW && !identity.hasAccount()) || state == State.ASKING || refusal != null;
    }

    /** Whether the connection must end, because the backend has not allowed it. */
    public boolean isRefused() {
        return refusal != null;
    }

    /**
     * Calls the connect hook, and changes who the client is as the backend says.
     *
     * @throws SynapException the result of an earlier call that has not allowed it, or as {@link Backend#ask}
     */
    public CompletableFuture<?> connect(ConnectedClient who) {
        if (refusal != null) {
            throw refusal;
        }
        CompletableFuture<Welcome> answer;
        try {
            answer = backend.ask(
                    Hook.CONNECT,
                    question(Hook.CONNECT, who.identity().user()),
                    fields -> Welcome.read(fields, backend.clock().millis()));
        } catch (SynapException overloaded) {
            refusal = overloaded;
            throw overloaded;
        }
        state = State.ASKING;
        backend.connecting();
        return answer.whenComplete((given, failure) -> answered(given, failure, who));
    }

    private void answered(@Nullable Welcome given, @Nullable Throwable failure, ConnectedClient who) {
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

    private void apply(Welcome given, ConnectedClient who) {
        welcome = given;
        HookSettings settings = backend.settings();
        who.limit(own -> own.hasAccount() ? own : new Visitor(own, given, settings, backend.clock()));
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
        backend.disconnected(
                backend.settings().onDisconnect() && !wasRefused
                        ? question(Hook.DISCONNECT, user).without(List.of("headers", "cookies"))
                        : null);
    }

    /** The fields that every call has. */
    public ObjectNode question(Hook hook, String userName) {
        ObjectNode question = JsonNodeFactory.instance.objectNode().put("type", hook.text());
        question.put("user", userName.isEmpty() ? null : userName).set("info", info());
        return question.setAll(client);
    }

    /** What the connect hook has said about the client; null if nothing. */
    public @Nullable JsonNode info() {
        return welcome == null ? null : welcome.info();
    }

    /**
     * The field {@code info} of an answer; null if it is absent.
     *
     * @throws SynapException INVALID_ARGUMENT if it is too large for a member of a room
     */
    public static @Nullable JsonNode info(Fields answer) {
        JsonNode info = answer.has("info") ? answer.any("info") : null;
        if (info != null && info.toString().getBytes(StandardCharsets.UTF_8).length > INFO_BYTES_MAX) {
            throw Fields.invalid("'info' has at most " + INFO_BYTES_MAX + " bytes");
        }
        return info;
    }
}
