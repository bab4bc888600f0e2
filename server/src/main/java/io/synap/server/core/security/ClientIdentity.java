package io.synap.server.core.security;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/**
 * The identity of a client. Thread-safe. What it may do changes with its account, at once and for open connections too.
 */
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
            public EffectivePermissions rights() {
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

    /** The name of its user; empty if it is none. */
    String user();

    /**
     * The account whose requests are counted together for rate limits: an API key, or a user. Empty for a client without one.
     */
    default String account() {
        return user();
    }

    /** Whether it has logged in as a user of the server or with a key. A token for the user of an application has no account. */
    default boolean hasAccount() {
        return false;
    }

    /** Whether a change of the stored accounts can end it. */
    default boolean isRevocable() {
        return true;
    }

    /** Its current permissions; none if it is not valid. */
    EffectivePermissions rights();

    /**
     * The rights that decide whether it may write in the name of a user. A user needs none for its own name. The name in
     * the token of an application was chosen by the token's issuer, so the issuer needs them.
     */
    default EffectivePermissions rightsAs(String name) {
        return name.equals(user()) ? EffectivePermissions.ALL : rights();
    }

    /**
     * Whether it may execute commands. It may not if it has not authenticated, or if its account was removed or disabled, or its
     * key or token has expired.
     */
    boolean isValid();

    /** Reports that a command was refused because this client has no permission. */
    default void refused(String command, String address, SynapException reason) {
        refused(user(), command, address, reason);
    }

    /** As above, for a client that acts under another name. */
    default void refused(String user, String command, String address, SynapException reason) {}

    /** The error for a command of a client that is not valid. */
    default SynapException refusal() {
        return new SynapException(ErrorCode.UNAUTHENTICATED);
    }
}
