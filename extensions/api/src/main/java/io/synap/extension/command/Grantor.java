package io.synap.extension.command;

/**
 * The client that has lent its access to others, for example through a share link. It is stored with what it has
 * created, and holds no secret. Immutable.
 *
 * @param account the name of a user, {@code key:ID} or {@code key:admin}; empty if no account limits the client
 * @param createdMs the account has existed at this time, so a later user with the same name is another one
 * @param revocation names the record that revokes the client's token; empty for a client that has an account
 * @param revokedMs the time in that record when the access was lent; 0 if there was none
 * @param issuedMs the issue time of that token, which no earlier revocation affects; 0 if there is no such record
 * @param expiresMs when the lent access ends; 0 if it lasts as long as the account's permission
 */
public record Grantor(
        String account, long createdMs, String revocation, long revokedMs, long issuedMs, long expiresMs) {
    /** A client that no account limits, such as one in the server's process. */
    public static final Grantor NONE = ofAccount("", 0);

    /** A client that has not authenticated, or is not known. It has access only while the server has no accounts. */
    public static final Grantor GUEST = ofAccount("key:", 0);

    public static Grantor ofAccount(String account, long createdMs) {
        return new Grantor(account, createdMs, "", 0, 0, 0);
    }
}
