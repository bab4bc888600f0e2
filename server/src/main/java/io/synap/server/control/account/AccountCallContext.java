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
        return Author.of(identity(), call.clientAddress());
    }

    /** The user whose own password and keys the client may manage; empty if there is none. */
    String account() {
        return AccountAuthenticator.accountOf(identity());
    }

    boolean isAdministrator() {
        return identity().rights().allowAll(PermissionDomain.ADMIN, Permission.ADMIN);
    }

    /** @throws SynapException NO_PERMISSION if it is neither the client's own account nor the client an administrator */
    void requireOwn(String user) {
        author().requireOwn(user);
    }

    /** A name in the path, or in a field if the path has none at this position. */
    String name(int place, String field) {
        NativeByteString text = new NativeByteString();
        call.name(place, text, field);
        return new String(text.toArray(), StandardCharsets.UTF_8);
    }

    /** Answers with a list. */
    void list(String name, List<Map<String, Object>> elements) {
        call.out().beginObject().name("success").flag(true);
        call.out().name(name).any(elements).endObject();
    }

    /** Answers that something was done. */
    void done(String message) {
        call.out().beginObject().name("success").flag(true);
        call.out().name("message").text(message).endObject();
    }
}
