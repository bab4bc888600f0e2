package io.synap.server.core.security;

import io.synap.extension.command.Grantor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import org.jspecify.annotations.Nullable;

/** The identity of a client. Thread-safe. Changes to its account take effect immediately, even on open connections. */
public interface ClientIdentity {
    /** A client that may do everything: one in the server's process, or any client of a server without authentication. */
    ClientIdentity OPEN = unrestricted();

    /** The server as its own client. It may do everything, and deletes its internal rooms and queues without {@code force}. */
    ClientIdentity SERVER = unrestricted();

    private static ClientIdentity unrestricted() {
        return new ClientIdentity() {
            @Override
            public String user() {
                return "";
            }

            @Override
            public EffectivePermissions permissions() {
                return EffectivePermissions.ALL;
            }

            @Override
            public boolean isValid() {
                return true;
            }

            @Override
            public boolean isRevocable() {
                return false;
            }
        };
    }

    /** The user name; empty if the client has none. */
    String user();

    /**
     * Identifies the API key or the login of the client. Together with {@link #user}, it decides which connections may
     * use the same transaction or request. Limits count by {@link #quotaOwner} instead.
     */
    default String account() {
        return user();
    }

    /**
     * The name under which limits count the client, equal on all nodes. The password, the API keys and the tokens of
     * one user have the same. It is empty for an anonymous client.
     */
    default String quotaOwner() {
        return user();
    }

    /**
     * Returns the {@link #quotaOwner} of an application's end user. It differs from that of any account, and of an end
     * user whom another authority has given the same name.
     */
    static String endUserQuotaOwner(String authority, String name) {
        // No user has a colon in its name, and no authority a line break.
        return ":" + authority + "\n" + name;
    }

    /**
     * Whether the client has authenticated as a server user or with an API key. A token for an application's end user
     * has no account.
     */
    default boolean hasAccount() {
        return false;
    }

    /** Whether a change of the stored accounts can invalidate this identity. */
    default boolean isRevocable() {
        return true;
    }

    /** The token with which the client has authenticated; null for any other credential. */
    default @Nullable TokenClaims token() {
        return null;
    }

    /** Identifies the client in something that lends its access to others. */
    default Grantor grantor() {
        return Grantor.NONE;
    }

    /** Whether a backend or a logout has revoked the client's token. */
    default boolean isTokenRevoked() {
        return false;
    }

    /** The current permissions; none if the identity is not valid. */
    EffectivePermissions permissions();

    /**
     * Returns the permissions that decide whether the client may write on behalf of a user. A user needs no grant for
     * its own name. The name in an application token was chosen by its issuer, so the issuer's permissions apply.
     */
    default EffectivePermissions permissionsAs(String name) {
        return name.equals(user()) ? EffectivePermissions.ALL : permissions();
    }

    /**
     * Whether the client may execute commands. False if it has not authenticated, its account was removed or disabled,
     * or its key or token has expired.
     */
    boolean isValid();

    /** Reports that a command was refused because this client has no permission. */
    default void auditRefusal(String command, String address, SynapException reason) {
        auditRefusal(user(), command, address, reason);
    }

    /** Reports a refusal for a client that acts under another user name. */
    default void auditRefusal(String user, String command, String address, SynapException reason) {}

    /** The error for a command of a client that is not valid. */
    default SynapException refusal() {
        return new SynapException(ErrorCode.UNAUTHENTICATED);
    }
}
