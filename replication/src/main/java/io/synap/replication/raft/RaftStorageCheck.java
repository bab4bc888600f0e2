package io.synap.replication.raft;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;

/**
 * Verifies Ratis' files before Ratis opens them. Ratis itself would miss some data loss: it has no checksum for its
 * vote and configuration, deletes a segment that looks empty, and does not know where its log must end. Stateless.
 *
 * <p>The files are compared with the {@link RaftWatermark}, a separate file with the last index and term that this
 * member has acknowledged, and checksums of its vote and configuration (0 if none is recorded). If the log has a torn
 * tail (an incomplete last entry), {@link TornTailGuard#mark} restricts the member's vote until it has caught up.
 */
final class RaftStorageCheck {
    private static final String VOTE_FILE = RaftNode.CURRENT_DIRECTORY + "/raft-meta";

    private RaftStorageCheck() {}

    /**
     * Verifies all files, and then removes a torn tail and the entries that a full sync has replaced.
     *
     * @param folder the storage directory of the Raft group
     * @return the last entry that the data directory or the log contains; -1 for none
     * @throws CorruptDataException if a file is damaged or lacks something that this member has acknowledged; the log is unchanged then
     */
    static long verifyAndRepair(FileStore files, Path folder, @Nullable AppliedIndex applied) throws IOException {
        RaftWatermark.State watermark = RaftWatermark.read(folder);
        if (watermark.equals(RaftWatermark.State.UNKNOWN)
                && !Files.exists(folder.resolve(VOTE_FILE))
                && RaftLogSegment.segmentsAfter(folder, -1).isEmpty()) {
            // The member has stopped while Ratis formatted the directory.
            return applied == null ? -1 : applied.index();
        }
        RaftStorageMetadata vote = verifyVote(folder.resolve(VOTE_FILE), watermark);
        byte[] configuration = verifyConfiguration(folder, watermark, vote.getTerm());
        if (applied != null && RaftLogSegment.hasTermConflict(folder, applied)) {
            // The log conflicts with the data of a full sync, so its entries were never committed and the repair
            // deletes them. Skip the verification, because an interrupted deletion may have left gaps.
            watermark = watermark.withIndex(applied.index());
            if (RaftLogSegment.hasTornTail(folder)) {
                TornTailGuard.mark(files, folder);
            }
        } else {
            finishTruncation(files, folder, watermark);
            long lastIndex = verifyLog(files, folder, applied == null ? -1 : applied.index(), watermark);
            watermark = watermark.withIndex(Math.min(lastIndex, watermark.index()));
        }
        // The member may have stopped before it fsynced the directory.
        files.syncDirectory(folder.resolve(RaftNode.CURRENT_DIRECTORY));
        RaftWatermark.store(folder, watermark.withVote(vote).withConfiguration(configuration));
        return RaftLogSegment.repair(files, folder.resolve("..").normalize(), applied);
    }

    /**
     * Completes an interrupted truncation: Ratis shortens a closed segment before it renames the file. Damage after the
     * watermark can look the same as a crash between these steps, so the tail is marked as torn.
     */
    private static void finishTruncation(FileStore files, Path folder, RaftWatermark.State watermark)
            throws IOException {
        List<Path> segments = RaftLogSegment.segmentsAfter(folder, -1);
        if (segments.isEmpty() || watermark.index() < 0) {
            return;
        }
        Path renamed = RaftLogSegment.nameAfterTruncation(segments.getLast(), watermark.index());
        if (renamed != null) {
            TornTailGuard.mark(files, folder);
            files.rename(segments.getLast(), renamed);
        }
    }

    /**
     * Verifies that the segments are intact, contiguous and reach the acknowledged index. Returns the last entry that
     * the data directory or the log contains.
     */
    private static long verifyLog(FileStore files, Path folder, long applied, RaftWatermark.State watermark)
            throws IOException {
        // The log must start no later than directly after the last applied entry.
        long nextIndex = Math.min(RaftLogSegment.firstIndex(folder), applied + 1);
        boolean isTorn = false;
        Path lastSegment = folder;
        for (Path file : RaftLogSegment.segmentsAfter(folder, -1)) {
            RaftLogSegment.Extent extent = RaftLogSegment.verify(file);
            if (extent.first() != nextIndex) {
                throw new CorruptDataException(file, 0, "the Raft log must continue with entry " + nextIndex);
            }
            nextIndex = extent.next();
            isTorn = extent.isTorn();
            lastSegment = file;
        }
        long end = Math.max(applied, nextIndex - 1);
        LogEntryProto entry = RaftLogSegment.entryAt(folder, end);
        ensureReachesWatermark(lastSegment, entry == null ? 0 : entry.getTerm(), end, watermark);
        if (isTorn) {
            TornTailGuard.mark(files, folder);
        }
        return end;
    }

    /** Fails if a log ends before an entry that its member has acknowledged. */
    static void ensureReachesWatermark(Path log, long lastTerm, long lastIndex, RaftWatermark.State watermark)
            throws CorruptDataException {
        // A shorter log is valid if it ends in a later term than the watermark. A leader has then truncated it while
        // the member ran an older Synap version, which does not update the watermark.
        if (lastIndex < watermark.index() && lastTerm <= watermark.term()) {
            throw new CorruptDataException(
                    log,
                    0,
                    "the Raft log is readable up to entry " + lastIndex + ", and this member has acknowledged entry "
                            + watermark.index());
        }
    }

    /**
     * Verifies the stored term and vote against the watermark. A later term is safe, because the member never votes in
     * an earlier term.
     */
    private static RaftStorageMetadata verifyVote(Path file, RaftWatermark.State watermark) throws IOException {
        RaftStorageMetadata stored = readVote(file);
        // withVote returns an equal state only if the stored term and vote match the recorded ones.
        boolean hasOtherVote =
                watermark.vote() != 0 && !watermark.withVote(stored).equals(watermark);
        if (stored.getTerm() < watermark.term() || (stored.getTerm() == watermark.term() && hasOtherVote)) {
            throw new CorruptDataException(file, 0, "the file lacks the vote of term " + watermark.term());
        }
        return stored;
    }

    private static RaftStorageMetadata readVote(Path file) throws IOException {
        Properties properties = new Properties();
        try {
            properties.load(new StringReader(new String(readOrEmpty(file), StandardCharsets.UTF_8)));
            String votedFor = properties.getProperty("votedFor");
            if (votedFor == null) {
                throw new CorruptDataException(file, 0, "the vote is missing");
            }
            return RaftStorageMetadata.valueOf(
                    Long.parseUnsignedLong(properties.getProperty("term", "")), RaftPeerId.valueOf(votedFor));
        } catch (IllegalArgumentException e) {
            throw new CorruptDataException(file, 0, "the file is invalid: " + e.getMessage());
        }
    }

    /**
     * Verifies and returns the stored configuration. It must have the recorded checksum or equal an entry of the log,
     * because Ratis writes it before the checksum is recorded.
     */
    private static byte[] verifyConfiguration(Path folder, RaftWatermark.State watermark, long currentTerm)
            throws IOException {
        Path file = folder.resolve(RaftNode.CONFIGURATION_FILE);
        byte[] content = readOrEmpty(file);
        if (watermark.configuration() == 0 && !Files.exists(file)) {
            return content;
        }
        LogEntryProto entry;
        try {
            entry = LogEntryProto.parseFrom(content);
        } catch (InvalidProtocolBufferException e) {
            throw new CorruptDataException(file, 0, "the file is invalid: " + e.getMessage());
        }
        // The recorded checksum does not apply to an entry whose term is after the watermark's term, up to the current
        // term. An older Synap version, which records no checksum, may have written such an entry.
        boolean checksumApplies = watermark.configuration() != 0
                && (entry.getTerm() <= watermark.term() || entry.getTerm() > currentTerm);
        // The file is damaged if it lists no voters, or matches neither the recorded checksum nor its entry in the log.
        if (entry.getConfigurationEntry().getPeersCount() == 0
                || (checksumApplies
                        && !watermark.withConfiguration(content).equals(watermark)
                        && !entry.equals(RaftLogSegment.entryAt(folder, entry.getIndex())))) {
            throw new CorruptDataException(file, 0, "the configuration of the cluster is missing or damaged");
        }
        return content;
    }

    /** Reads a file; returns an empty array if it is missing. */
    static byte[] readOrEmpty(Path file) throws IOException {
        return Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
    }
}
