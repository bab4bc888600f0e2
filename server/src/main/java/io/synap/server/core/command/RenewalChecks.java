package io.synap.server.core.command;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.security.ClientIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The permission checks that a subscription or a waiting request has passed. They are repeated when the client renews
 * its credentials. Hooks are not called again, because the user is the same. Confined to its event loop.
 */
public final class RenewalChecks {
    private final CommandSpec command;
    private final List<Consumer<ClientIdentity>> checks = new ArrayList<>(2);

    public RenewalChecks(CommandSpec command) {
        this.command = command;
    }

    /** Adds a check, which refuses an identity by throwing {@link SynapException}. */
    public void add(Consumer<ClientIdentity> check) {
        checks.add(check);
    }

    /** Repeats the checks, and returns the first refusal; null if there is none. */
    public @Nullable SynapException refusal(ClientIdentity renewed) {
        try {
            AccessControl.checkPermissions(command, renewed);
            checks.forEach(check -> check.accept(renewed));
            return null;
        } catch (SynapException e) {
            return e;
        }
    }
}
