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
 * Verifies the files of Ratis before it opens them. No state. Ratis has no checksum for its vote and its configuration, deletes a segment
 * that looks empty, and does not know where its log must end.
 */
final class RaftStorageCheck {
    private static final String VOTE = RaftNode.CURRENT + "/raft-meta";

    private RaftStorageCheck() {}

    /**
     * Verifies all files, and then removes a torn tail and the entries that a full sync has replaced.
     *
     * @param folder the storage directory of the Raft group
     * @return the last entry that the data directory or the log contains; -1 for none
     * @throws CorruptDataException if a file is damaged or lacks something that this member has acknowledged; the log is unchanged then
     */
    static long verifyAndRepair(FileStore files, Path folder, @Nullable AppliedIndex applied) throws IOException {
        RaftWatermark.State acknowledged = RaftWatermark.read(folder);
        if (acknowledged.equals(RaftWatermark.State.UNKNOWN)
                && !Files.exists(folder.resolve(VOTE))
                && RaftLogSegment.after(folder, -1).isEmpty()) {
            // The member has stopped while Ratis formatted the directory.
            return applied == null ? -1 : applied.index();
        }
        RaftStorageMetadata vote = verifyVote(folder.resolve(VOTE), acknowledged);
        byte[] configuration = verifyConfiguration(folder, acknowledged, vote.getTerm());
        if (applied != null && RaftLogSegment.conflicts(folder, applied)) {
            // These entries were never committed, and an interrupted deletion can have left gaps between them.
            acknowledged = acknowledged.withIndex(applied.index());
            if (RaftLogSegment.hasTornTail(folder)) {
                TornTailGuard.mark(files, folder);
            }
        } else {
            finishTruncation(files, folder, acknowledged);
            long last = verifyLog(files, folder, applied == null ? -1 : applied.index(), acknowledged);
            acknowledged = acknowledged.withIndex(Math.min(last, acknowledged.index()));
        }
        // The member can have stopped before it synced the names of these files.
        files.syncDirectory(folder.resolve(RaftNode.CURRENT));
        RaftWatermark.store(folder, acknowledged.withVote(vote).withConfiguration(configuration));
        return RaftLogSegment.repair(files, folder.resolve("..").normalize(), applied);
    }

    /** Ratis shortens a closed segment before it renames the file. Damage after the watermark can look the same as a crash in between. */
    private static void finishTruncation(FileStore files, Path folder, RaftWatermark.State acknowledged)
            throws IOException {
        List<Path> segments = RaftLogSegment.after(folder, -1);
        if (segments.isEmpty() || acknowledged.index() < 0) {
            return;
        }
        Path renamed = RaftLogSegment.nameAfterTruncation(segments.getLast(), acknowledged.index());
        if (renamed != null) {
            TornTailGuard.mark(files, folder);
            files.rename(segments.getLast(), renamed);
        }
    }

    /** Returns the last entry that the data directory or the log contains. */
    private static long verifyLog(FileStore files, Path folder, long applied, RaftWatermark.State acknowledged)
            throws IOException {
        long next = Math.min(RaftLogSegment.firstIndex(folder), applied + 1);
        boolean isTorn = false;
        Path last = folder;
        for (Path file : RaftLogSegment.after(folder, -1)) {
            RaftLogSegment.Extent extent = RaftLogSegment.verify(file);
            if (extent.first() != next) {
                throw new CorruptDataException(file, 0, "the Raft log must continue with entry " + next);
            }
            next = extent.next();
            isTorn = extent.isTorn();
            last = file;
        }
        long end = Math.max(applied, next - 1);
        LogEntryProto entry = RaftLogSegment.entryAt(folder, end);
        ensureReaches(last, entry == null ? 0 : entry.getTerm(), end, acknowledged);
        if (isTorn) {
            TornTailGuard.mark(files, folder);
        }
        return end;
    }

    /** Fails if a log ends before an entry that its member has acknowledged. */
    static void ensureReaches(Path log, long lastTerm, long last, RaftWatermark.State acknowledged)
            throws CorruptDataException {
        // An entry of a later term proves that a leader has truncated the log while an earlier version ran here.
        if (last < acknowledged.index() && lastTerm <= acknowledged.term()) {
            throw new CorruptDataException(
                    log,
                    0,
                    "the Raft log is readable up to entry " + last + ", and this member has acknowledged entry "
                            + acknowledged.index());
        }
    }

    /** A later term than the acknowledged one is safe, because the member then votes in no earlier term. */
    private static RaftStorageMetadata verifyVote(Path file, RaftWatermark.State acknowledged) throws IOException {
        RaftStorageMetadata stored = readVote(file);
        boolean hasOtherVote =
                acknowledged.vote() != 0 && !acknowledged.withVote(stored).equals(acknowledged);
        if (stored.getTerm() < acknowledged.term() || (stored.getTerm() == acknowledged.term() && hasOtherVote)) {
            throw new CorruptDataException(file, 0, "the file lacks the vote of term " + acknowledged.term());
        }
        return stored;
    }

    private static RaftStorageMetadata readVote(Path file) throws IOException {
        Properties lines = new Properties();
        try {
            lines.load(new StringReader(new String(contentOf(file), StandardCharsets.UTF_8)));
            String member = lines.getProperty("votedFor");
            if (member == null) {
                throw new CorruptDataException(file, 0, "the vote is missing");
            }
            return RaftStorageMetadata.valueOf(
                    Long.parseUnsignedLong(lines.getProperty("term", "")), RaftPeerId.valueOf(member));
        } catch (IllegalArgumentException invalid) {
            throw new CorruptDataException(file, 0, "the file is invalid: " + invalid.getMessage());
        }
    }

    /** The file must have the recorded checksum or equal an entry of the log, because Ratis writes it before the checksum is recorded. */
    private static byte[] verifyConfiguration(Path folder, RaftWatermark.State acknowledged, long term)
            throws IOException {
        Path file = folder.resolve(RaftNode.MEMBERS);
        byte[] content = contentOf(file);
        if (acknowledged.configuration() == 0 && !Files.exists(file)) {
            return content;
        }
        LogEntryProto entry;
        try {
            entry = LogEntryProto.parseFrom(content);
        } catch (InvalidProtocolBufferException invalid) {
            throw new CorruptDataException(file, 0, "the file is invalid: " + invalid.getMessage());
        }
        // An earlier version, which records no checksum, can have used the directory in a later term.
        boolean isRecorded =
                acknowledged.configuration() != 0 && (entry.getTerm() <= acknowledged.term() || entry.getTerm() > term);
        if (entry.getConfigurationEntry().getPeersCount() == 0
                || (isRecorded
                        && !acknowledged.withConfiguration(content).equals(acknowledged)
                        && !entry.equals(RaftLogSegment.entryAt(folder, entry.getIndex())))) {
            throw new CorruptDataException(file, 0, "the configuration of the cluster is missing or damaged");
        }
        return content;
    }

    /** Empty for a missing file. */
    static byte[] contentOf(Path file) throws IOException {
        return Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
    }
}
