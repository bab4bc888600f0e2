package io.synap.server.core.dispatch;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.core.security.Namespace;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes commands that read or publish in a guarded namespace. The rights of a client that is no backend exclude
 * such names, so every other command is refused there. Confined to one event loop.
 *
 * <p>A handler calls it before it changes anything: if a hook must be called, the handler is retried with its response.
 * The default methods check only the client's grants.
 */
public interface NamespaceAuthorizer {
    /** For a server without namespaces and hooks. */
    NamespaceAuthorizer OPEN = new NamespaceAuthorizer() {};

    /**
     * The policy under which a client reads a room.
     *
     * @param info replaces the client's own as a member; null if it does not
     * @param from replaces the start of the subscription; null if it does not
     */
    record NamespacePolicy(
            Namespace.Presence presence,
            @Nullable JsonNode info,
            @Nullable String from) {
        public static final NamespacePolicy NONE = new NamespacePolicy(Namespace.Presence.ALLOWED, null, null);
    }

    /**
     * Checks a room whose events or members the command reads.
     *
     * @throws io.synap.protocol.error.SynapException NO_PERMISSION, HOOK_REFUSED, HOOK_FAILED or OVERLOADED, as all methods do
     */
    default NamespacePolicy read(CommandCall call, NativeByteString room) {
        call.allowed().require(room);
        return NamespacePolicy.NONE;
    }

    /** Checks the channels and patterns of a subscription. */
    default void listen(CommandCall call, List<String> channels) {
        channels.forEach(each -> call.allowed().requirePattern(each.getBytes(StandardCharsets.UTF_8)));
    }

    /**
     * Checks the room or channel to which the command publishes. Returns the payload that the handler must use.
     *
     * @param isBatch whether the handler takes the messages of a payload from its field {@code events}
     */
    default JsonObjectReader publish(CommandCall call, NativeByteString name, Predicate<JsonObjectReader> isBatch) {
        call.allowed().require(name);
        return call.payload();
    }
}
