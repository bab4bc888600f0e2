package io.synap.server.core.security;

import java.util.Map;

/** Receives security events: logins, refusals and account changes. Thread-safe; never blocks. */
public interface AuditLog {
    /** Discards all events. */
    AuditLog NONE = (type, user, address, details) -> {};

    /**
     * Records an event.
     *
     * @param type such as {@code login.failed}
     * @param user the name of the client's user; empty if it has none
     * @param details further fields; they never hold secrets
     */
    void record(String type, String user, String address, Map<String, String> details);
}
