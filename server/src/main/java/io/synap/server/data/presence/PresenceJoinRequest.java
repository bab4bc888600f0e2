package io.synap.server.data.presence;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.NamespaceAuthorizer;
import io.synap.server.core.security.Namespace;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.Utf8;
import org.jspecify.annotations.Nullable;

/**
 * The member that a subscriber adds to a room. Immutable.
 *
 * @param member empty if the subscriber only watches
 * @param info JSON, or empty
 */
public record PresenceJoinRequest(String member, Bytes info) {
    /** Watches a room without joining it. */
    public static final PresenceJoinRequest WATCHING = new PresenceJoinRequest("", Bytes.EMPTY);

    /**
     * Reads the argument {@code presence}: {@code true}, or {@code {member, info?}}. A query has {@code presence=true} or
     * {@code member=}.
     *
     * @return null if there is neither
     */
    public static @Nullable PresenceJoinRequest find(CommandCall call) {
        JsonNode presence = call.payload().find("presence");
        if (presence == null || presence.isNull() || presence.isTextual()) {
            String member = call.arguments().textOrNull(PresenceDescriptors.MEMBER);
            boolean watching = presence != null && presence.asText().equals("true");
            return member == null ? (watching ? WATCHING : null) : new PresenceJoinRequest(member, Bytes.EMPTY);
        }
        if (presence.isBoolean()) {
            return presence.booleanValue() ? WATCHING : null;
        }
        return of(call.payload().object("presence"));
    }

    /**
     * Authorizes the join, and applies the namespace's policy. A client may join under its own user name, or under any
     * name if it may write to the room.
     *
     * @throws SynapException NO_PERMISSION
     */
    public PresenceJoinRequest authorize(
            CommandCall call, NativeByteString room, NamespaceAuthorizer.NamespacePolicy policy) {
        ensurePresenceEnabled(policy);
        if (!member.isEmpty()) {
            byte[] name = room.toArray();
            call.authorize(
                    client -> client.permissionsAs(member).require(PermissionDomain.STREAM, Permission.WRITE, name));
        }
        boolean joinsAutomatically = member.isEmpty() && policy.presence() == Namespace.Presence.AUTOMATIC;
        return new PresenceJoinRequest(
                joinsAutomatically ? call.identity().user() : member,
                policy.info() == null ? info : Bytes.utf8(policy.info().toString()));
    }

    /** @throws SynapException NO_PERMISSION if the room's namespace has no presence */
    static void ensurePresenceEnabled(NamespaceAuthorizer.NamespacePolicy policy) {
        if (policy.presence() == Namespace.Presence.OFF) {
            throw new SynapException(ErrorCode.NO_PERMISSION, "presence is off in the namespace of this room");
        }
    }

    /** Reads {@code {member, info?}}. */
    static PresenceJoinRequest of(JsonObjectReader fields) {
        JsonNode info = fields.find(PresenceDescriptors.INFO);
        if (info == null || info.isNull()) {
            return new PresenceJoinRequest(fields.text(PresenceDescriptors.MEMBER), Bytes.EMPTY);
        }
        return new PresenceJoinRequest(
                fields.text(PresenceDescriptors.MEMBER), Bytes.utf8(Utf8.requireEncodable(info.toString())));
    }
}
