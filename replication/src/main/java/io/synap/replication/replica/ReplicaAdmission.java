package io.synap.replication.replica;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalTailer;
import io.synap.replication.log.WalTrimmedException;
import io.synap.replication.snapshot.StorageManifest;
import java.io.IOException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Decides whether a replica may follow this server, and how much of its data it can keep. Confined to one thread. */
final class ReplicaAdmission {
    private static final Pattern NAME = Pattern.compile("[\\p{Graph}&&\\p{ASCII}]{1,100}");
    private static final String REPLACE = "replace its data with './synap replica follow --replace'";

    sealed interface Decision {}

    /** @param common up to where both have the same data; null if they have nothing in common */
    record Accepted(@Nullable ShardSequenceVector common) implements Decision {}

    record Refused(boolean lasting, String reason) implements Decision {}

    private final ReplicationStorage source;
    private final ReplicaRegistry replicas;
    private final PrimaryOptions options;

    ReplicaAdmission(ReplicationStorage source, ReplicaRegistry replicas, PrimaryOptions options) {
        this.source = source;
        this.replicas = replicas;
        this.options = options;
    }

    /** @param challenge the random bytes that the replica was sent */
    Decision decide(ReplicationMessage.Hello hello, byte[] challenge, ReplicationLink link) throws IOException {
        Refused refused = authenticate(hello.proof(), challenge, hello.nonce());
        if (refused != null) {
            return refused;
        }
        if (hello.asks() && options.level().getAsInt() > hello.levelMax()) {
            return new Refused(true, levelTooHigh(options));
        }
        if (!NAME.matcher(hello.name()).matches()) {
            return new Refused(true, "its name must have 1 to 100 printable characters: replication.name");
        }
        if (replicas.isTaken(hello.name()) && !(hello.asks() && replicas.isSame(hello, link))) {
            return new Refused(
                    false, "another replica has the name " + hello.name() + "; replication.name sets one for each");
        }
        return compare(hello);
    }

    /** Why an earlier version gets no full sync, which it could not load. One that streams the log stops by itself at the level. */
    static String levelTooHigh(PrimaryOptions options) {
        return "the primary's data has feature level " + options.level().getAsInt()
                + ", which the replica's version does not understand; install the primary's version there";
    }

    /** Null if the other server has proved that it knows the secret. */
    @Nullable
    Refused authenticate(byte[] proof, byte[] challenge, byte[] nonce) {
        if (options.secret().proves(proof, "replica", challenge, nonce)) {
            return null;
        }
        // A member learns the token within seconds.
        return options.secret().isToken()
                ? new Refused(false, ReplicationSecret.REQUIRED)
                : new Refused(
                        true, "the secret differs from the primary's; both need the same replication.secret_file");
    }

    private Decision compare(ReplicationMessage.Hello hello) throws IOException {
        StorageManifest own = source.manifest().manifest();
        ShardSequenceVector present = source.sequences();
        ShardSequenceVector common = own.common(present, hello.manifest(), hello.sequences());
        if (common == null) {
            return hello.sequences().total() == 0 || hello.replaces()
                    ? new Accepted(null)
                    : new Refused(
                            true,
                            "the replica has " + hello.sequences().total()
                                    + " operations of its own, which have nothing in common with the primary's data;"
                                    + " start it with an empty folder, or " + REPLACE);
        }
        if (common.equals(hello.sequences())) {
            return hasOtherOperations(hello) ? olderFolder(hello, null) : new Accepted(common);
        }
        ReplicationHistoryId history = own.history().id();
        boolean same = history.equals(hello.manifest().history().id());
        // The command to follow may choose this server, although the replica has followed a later one.
        boolean later = !hello.asks() && hello.manifest().descendsFrom(history);
        if (!same && !later) {
            return new Accepted(common);
        }
        if (options.follows().getAsBoolean()) {
            return new Refused(false, "the replica is ahead of it; it is a replica itself, and has to catch up first");
        }
        if (same) {
            return olderFolder(hello, common);
        }
        return hello.replaces()
                ? new Accepted(common)
                : new Refused(
                        true,
                        "it was replaced by another primary, whose operations the replica has; let the replica follow"
                                + " that one, or " + REPLACE);
    }

    private static Decision olderFolder(ReplicationMessage.Hello hello, @Nullable ShardSequenceVector common) {
        return hello.replaces()
                ? new Accepted(common)
                : new Refused(
                        true,
                        "the replica has operations that its primary does not have, although their history is the"
                                + " same: the primary's folder was replaced by an older one. Promote the replica, or "
                                + REPLACE);
    }

    /**
     * Whether this server has executed other operations than the replica under the same sequences. A copy of the files of
     * a folder starts without a new {@link ReplicationHistory}, so only the time of its operations shows that: they are later.
     */
    private boolean hasOtherOperations(ReplicationMessage.Hello hello) throws IOException {
        try (WalTailer log = source.log().follow(hello.sequences())) {
            return log.skipsLaterThan(hello.times(), source.log().readableEnd());
        } catch (WalTrimmedException | CorruptDataException unreadable) {
            // The same happens when the log is sent, and then the replica receives a full sync.
            return false;
        }
    }
}
