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
 * Authorizes commands that read or publish in a guarded namespace: a name prefix of rooms and channels that has a
 * publisher rule or a hook (an authorization webhook to the application's backend). The permissions of a non-backend
 * client exclude guarded names, so commands that do not use this interface are refused there. Confined to one event
 * loop.
 *
 * <p>A handler must call it before changing anything: if a hook has to be called, the handler is aborted and retried
 * with the hook's response. The default methods check only the client's grants.
 */
public interface NamespaceAuthorizer {
    /** The authorizer of a server without namespaces and hooks. */
    NamespaceAuthorizer OPEN = new NamespaceAuthorizer() {};

    /**
     * The policy under which a client reads a room.
     *
     * @param info overrides the client's presence info; null for no override
     * @param from overrides the start position of the subscription; null for no override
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
    default NamespacePolicy authorizeRead(CommandCall call, NativeByteString room) {
        call.accessFilter().require(room);
        return NamespacePolicy.NONE;
    }

    /** Checks the channels and patterns of a subscription. */
    default void authorizeSubscribe(CommandCall call, List<String> channels) {
        channels.forEach(channel -> call.accessFilter().requirePattern(channel.getBytes(StandardCharsets.UTF_8)));
    }

    /**
     * Checks the room or channel to which the command publishes. Returns the payload that the handler must use.
     *
     * @param isBatch whether the handler takes the messages of a payload from its field {@code events}
     */
    default JsonObjectReader authorizePublish(
            CommandCall call, NativeByteString name, Predicate<JsonObjectReader> isBatch) {
        call.accessFilter().require(name);
        return call.payload();
    }
}
