package io.synap.server.hook;

import io.synap.protocol.error.SynapException;
import io.synap.server.security.Identity;
import io.synap.server.security.Rights;
import java.time.Clock;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A client identity that the connect hook has set or restricted. It is never a backend itself. Thread-safe. */
final class Visitor implements Identity {
    private record Known(Rights most, Rights rights) {}

    private final Identity own;
    private final Welcome welcome;
    private final HookSettings settings;
    private final Clock clock;

    /** What the operator permits to a user that the backend names; null if the client's own rights are the limit. */
    private final @Nullable Rights permitted;

    private volatile @Nullable Known known;

    /** @param own who the client is by its credentials */
    Visitor(Identity own, Welcome welcome, HookSettings settings, Clock clock) {
        this.own = own;
        this.welcome = welcome;
        this.settings = settings;
        this.clock = clock;
        String named = welcome.user();
        permitted = named == null ? null : Rights.of(settings.grants(), named).withoutRoom(settings.auditRoom());
    }

    @Override
    public String user() {
        return Objects.requireNonNullElse(welcome.user(), own.user());
    }

    @Override
    public boolean isValid() {
        boolean expired = welcome.expiresMillis() != 0 && clock.millis() >= welcome.expiresMillis();
        return !expired && (permitted != null || own.isValid());
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // An identity keeps its rights until the accounts change.
    public Rights rights() {
        if (!isValid()) {
            return Rights.NONE;
        }
        Rights most = permitted == null ? own.rights() : permitted;
        Known last = known;
        if (last == null || last.most() != most) {
            Rights given = welcome.grants() == null
                    ? most.unguarded()
                    : Rights.of(welcome.grants(), user())
                            .within(most.unguarded())
                            .withoutRoom(settings.auditRoom());
            last = new Known(most, given.guardedBy(settings.namespaces(), false));
            known = last;
        }
        return last.rights();
    }

    @Override
    public Rights rightsAs(String name) {
        return permitted == null && name.equals(user()) ? own.rightsAs(name) : Identity.super.rightsAs(name);
    }

    @Override
    public void refused(String user, String command, String address, SynapException reason) {
        own.refused(user, command, address, reason);
    }
}
