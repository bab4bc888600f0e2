package io.synap.server.control.account;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.SynapException;
import io.synap.server.control.account.AccountWriter.Author;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.value.NativeByteString;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** The caller and the arguments of an account command. Confined to its event loop. */
record AccountCallContext(CommandCall call) {
    ClientIdentity identity() {
        return call.identity();
    }

    Author author() {
        return Author.of(identity(), call.clientAddress(), call.effects());
    }

    /** The user whose own password and keys the client may manage; empty if there is none. */
    String account() {
        return AccountAuthenticator.selfManagedAccountOf(identity());
    }

    boolean isAdministrator() {
        return identity().permissions().allowsAll(PermissionDomain.ADMIN, Permission.ADMIN);
    }

    /**
     * Checks that the client may manage this user.
     *
     * @throws SynapException NO_PERMISSION unless the client is that user or an administrator
     */
    void requireOwnerOrAdmin(String user) {
        author().requireOwnerOrAdmin(user);
    }

    /** Returns the path variable at this index or, if there is none, the named field. */
    String name(int pathIndex, String field) {
        NativeByteString text = new NativeByteString();
        call.name(pathIndex, text, field);
        return new String(text.toArray(), StandardCharsets.UTF_8);
    }

    /** Writes a success response with a list. */
    void respondWithList(String name, List<Map<String, Object>> elements) {
        call.out().beginObject().name("success").flag(true);
        call.out().name(name).any(elements).endObject();
    }

    /** Writes a success response with a message. */
    void respondWithMessage(String message) {
        call.out().beginObject().name("success").flag(true);
        call.out().name("message").text(message).endObject();
    }
}
