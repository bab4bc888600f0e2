package io.synap.replication.replica;

import io.synap.protocol.text.Plural;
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

/**
 * Decides whether a replica may follow this server, and how much of its data it can keep. Confined to one thread.
 *
 * <p>The decision resembles Redis' PSYNC. A history is one lineage of the data, like a replication ID; a promotion
 * starts a history that descends from the previous one. Sequences are the per-shard operation counts, like a
 * replication offset.
 */
final class ReplicaAdmission {
    private static final Pattern VALID_NAME = Pattern.compile("[\\p{Graph}&&\\p{ASCII}]{1,100}");
    private static final String REPLACE_HINT = "replace its data with './synap replica follow --replace'";

    sealed interface Decision {}

    /**
     * The replica may follow.
     *
     * @param common the sequences up to which both servers have the same data; null if they have nothing in common
     */
    record Accepted(@Nullable ShardSequenceVector common) implements Decision {}

    record Refused(boolean isPermanent, String reason) implements Decision {}

    private final ReplicationStorage storage;
    private final ReplicaRegistry replicas;
    private final PrimaryOptions options;

    ReplicaAdmission(ReplicationStorage storage, ReplicaRegistry replicas, PrimaryOptions options) {
        this.storage = storage;
        this.replicas = replicas;
        this.options = options;
    }

    /**
     * Authenticates a replica, and checks its version, name and history.
     *
     * @param challenge the random bytes that were sent to the replica
     * @throws UnsupportedVersionException if the replica is too old for any data
     */
    Decision decide(ReplicationMessage.Hello hello, byte[] challenge, ReplicationLink link) throws IOException {
        Refused refused = authenticate(hello.proof(), challenge, hello.nonce());
        if (refused != null) {
            return refused;
        }
        if (hello.levelMax() < UnsupportedVersionException.LEVEL_MIN) {
            throw new UnsupportedVersionException("the replica");
        }
        // A probe is a trial handshake. It fails if the replica's version does not support the feature level (format
        // version) of this server's data.
        if (hello.isProbe() && options.level().getAsInt() > hello.levelMax()) {
            return new Refused(true, levelTooHighMessage(options));
        }
        if (!VALID_NAME.matcher(hello.name()).matches()) {
            return new Refused(true, "its name must have 1 to 100 printable characters: replication.name");
        }
        if (replicas.isNameInUse(hello.name()) && !(hello.isProbe() && replicas.isSameReplica(hello, link))) {
            return new Refused(
                    false, "another replica has the name " + hello.name() + "; replication.name sets one for each");
        }
        return compareHistories(hello);
    }

    /**
     * Returns the reason for refusing a full sync to an older version, which could not load it. An older replica that
     * streams the log stops by itself when the feature level rises.
     */
    static String levelTooHighMessage(PrimaryOptions options) {
        return "the primary's data has feature level " + options.level().getAsInt()
                + ", which the replica's version does not understand; install the primary's version there";
    }

    /** Returns null if the other server has proved that it knows the secret, otherwise the refusal. */
    @Nullable
    Refused authenticate(byte[] proof, byte[] challenge, byte[] nonce) {
        if (options.secret().isValidProof(proof, "replica", challenge, nonce)) {
            return null;
        }
        // Cluster members without a configured secret use a token that they exchange by RPC. A wrong token is a
        // temporary refusal, because the member learns the current one within seconds.
        return options.secret().isToken()
                ? new Refused(false, ReplicationSecret.REQUIRED)
                : new Refused(
                        true, "the secret differs from the primary's; both need the same replication.secret_file");
    }

    private Decision compareHistories(ReplicationMessage.Hello hello) throws IOException {
        StorageManifest ownManifest = storage.manifest().manifest();
        ShardSequenceVector ownSequences = storage.sequences();
        ShardSequenceVector common = ownManifest.commonSequences(ownSequences, hello.manifest(), hello.sequences());
        if (common == null) {
            // Accept an unrelated replica only if it is empty, or the operator has allowed replacing its data.
            return hello.sequences().total() == 0 || hello.replaces()
                    ? new Accepted(null)
                    : new Refused(
                            true,
                            "the replica has " + Plural.of(hello.sequences().total(), "operation")
                                    + " of its own, with nothing in common with the primary's data;"
                                    + " start it with an empty folder, or " + REPLACE_HINT);
        }
        // By its sequences, the replica's data is a prefix of this server's.
        if (common.equals(hello.sequences())) {
            return hasDiverged(hello) ? decideForRolledBackPrimary(hello, null) : new Accepted(common);
        }
        ReplicationHistoryId history = ownManifest.history().id();
        boolean isSameHistory = history.equals(hello.manifest().history().id());
        // The replica has operations that this server lacks. That is normal after a failover, unless the replica's
        // history is the same as this server's or descends from it. A probe is exempt from the latter check, because it
        // comes from an operator's explicit follow command.
        boolean replicaHasLaterHistory = !hello.isProbe() && hello.manifest().descendsFrom(history);
        if (!isSameHistory && !replicaHasLaterHistory) {
            return new Accepted(common);
        }
        // If this server is a replica itself, it may still receive the missing operations.
        if (options.follows().getAsBoolean()) {
            return new Refused(false, "the replica is ahead of it; it is a replica itself, and has to catch up first");
        }
        if (isSameHistory) {
            return decideForRolledBackPrimary(hello, common);
        }
        return hello.replaces()
                ? new Accepted(common)
                : new Refused(
                        true,
                        "it was replaced by another primary, whose operations the replica has; let the replica follow"
                                + " that one, or " + REPLACE_HINT);
    }

    /** Handles a replica with operations that this server has lost: it is accepted only if its data may be replaced. */
    private static Decision decideForRolledBackPrimary(
            ReplicationMessage.Hello hello, @Nullable ShardSequenceVector common) {
        return hello.replaces()
                ? new Accepted(common)
                : new Refused(
                        true,
                        "the replica has operations that its primary does not have, although their history is the"
                                + " same: the primary's folder was replaced by an older one. Promote the replica, or "
                                + REPLACE_HINT);
    }

    /**
     * Whether this server has executed other operations than the replica under the same sequences. A server that starts
     * from copied files gets no new {@link ReplicationHistory}, so only the later timestamps of its operations reveal
     * the divergence.
     */
    private boolean hasDiverged(ReplicationMessage.Hello hello) throws IOException {
        try (WalTailer tailer = storage.log().openTailer(hello.sequences())) {
            return tailer.scanSkippedForLaterTime(hello.times(), storage.log().pollReadableEnd());
        } catch (WalTrimmedException | CorruptDataException e) {
            // Streaming the log will fail in the same way, and the replica then receives a full sync.
            return false;
        }
    }
}
