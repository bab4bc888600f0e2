package io.synap.replication.raft;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileStore;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads, verifies and repairs the segment files of the Ratis Raft log. A closed segment is named
 * {@code log_FIRST-LAST}, after its entry indexes; the open segment, to which entries are appended, is named
 * {@code log_inprogress_FIRST}. An instance holds the bytes of one file.
 *
 * <p>A crash or power cut can leave the open segment with a torn tail, which has zeros in place of unwritten bytes.
 * Ratis would refuse to start, so the tail is truncated. Corruption can look the same, so {@link RaftStorageCheck} must
 * first have compared the log with the last index that the member has acknowledged.
 *
 * <p>A full sync replaces the member's data with a copy of the leader's, but leaves its Raft log in place. The repair
 * therefore also deletes segments that are outdated or conflict with the copied data.
 */
final class RaftLogSegment {
    @FunctionalInterface
    interface Visitor {
        void accept(LogEntryProto entry) throws IOException;
    }

    /**
     * The intact entries at the start of a file.
     *
     * @param next the index after the last intact entry
     * @param isTorn whether an incomplete entry follows
     */
    record Extent(long first, long next, boolean isTorn) {}

    private static final Logger LOG = LoggerFactory.getLogger(RaftLogSegment.class);
    static final String OPEN_PREFIX = "log_inprogress_";
    private static final Pattern CLOSED_NAME = Pattern.compile("log_\\d+-(\\d+)");
    /** The CRC32C polynomial, in reflected bit order. */
    private static final int CRC32C_POLYNOMIAL = 0x82f63b78;

    private static final long NO_TERM = -1;

    /** The depth of a segment below the Ratis storage folder: {@code GROUP_ID/current/SEGMENT}. */
    private static final int SEARCH_DEPTH = 3;

    private static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);
    private static final int HEADER_BYTES = HEADER.length;

    /** The maximum size of the varint that holds an entry's length. */
    private static final int LENGTH_BYTES_MAX = 3;

    private static final int CHECKSUM_BYTES = 4;
    private static final int ENTRY_BYTES_MAX = 2 << 20;

    /** The unit that disks write atomically. */
    private static final int SECTOR_BYTES = 512;

    private final Path path;
    private final byte[] bytes;

    private RaftLogSegment(Path path) throws IOException {
        this.path = path;
        this.bytes = Files.readAllBytes(path);
    }

    /**
     * Truncates a torn tail, and deletes the log if its entry at the applied index has another term than the entry that
     * a full sync delivered. Ratis does not compare these terms, and as a leader would replicate the uncommitted
     * entries. The current term and the vote are kept.
     *
     * @param applied the last entry that the data directory contains; null for none
     * @return the last index that the data directory or the remaining log contains; -1 for none
     */
    static long repair(FileStore files, Path folder, @Nullable AppliedIndex applied) throws IOException {
        long lastIndex = repairOpenSegments(folder, applied == null ? -1 : applied.index());
        if (applied == null || !hasTermConflict(folder, applied)) {
            return lastIndex;
        }
        long index = applied.index();
        long term = termAt(folder, index);
        // An older Synap version may have appended acknowledged entries after the conflicting ones. Keep them if their
        // term is at least the applied term. They are in separate files, because each term starts a segment.
        long nextTerm = termAt(folder, index + 1);
        boolean keepsLaterSegments = nextTerm >= applied.term() && nextTerm != term;
        List<Path> retainedSegments = keepsLaterSegments ? segmentsAfter(folder, index) : List.of();
        Path conflicting = segmentsAfter(folder, index - 1).getFirst();
        // The segment also has entries that must be kept, so it cannot be deleted.
        if (retainedSegments.contains(conflicting)) {
            return lastIndex;
        }
        LOG.info("{} has uncommitted entries of term {}, which a full sync has replaced", conflicting, term);
        for (Path segmentFile : segmentsAfter(folder, -1)) {
            if (!segmentFile.equals(conflicting) && !retainedSegments.contains(segmentFile)) {
                Files.delete(segmentFile);
            }
        }
        // Delete the conflicting file last, so that a restart after a crash detects the conflict again.
        Path directory = Objects.requireNonNull(conflicting.getParent());
        files.syncDirectory(directory);
        Files.delete(conflicting);
        files.syncDirectory(directory);
        return keepsLaterSegments ? lastIndex : index;
    }

    /**
     * Truncates a torn tail. Also deletes an open segment that ends before the applied index, as after a full sync:
     * Ratis would append the next entry to it and fail because of the gap.
     *
     * @param folder the Ratis storage folder
     * @param applied the last entry that the data directory contains; -1 for none
     * @return the last entry that the data directory or the files contain; -1 for none
     * @throws CorruptDataException if an entry was changed after it was written
     */
    static long repairOpenSegments(Path folder, long applied) throws IOException {
        List<Path> openSegments;
        try (Stream<Path> files = Files.find(
                folder, SEARCH_DEPTH, (path, _) -> path.getFileName().toString().startsWith(OPEN_PREFIX))) {
            openSegments = files.toList();
        }
        // With limits of 0, lastPurgeableIndex returns the last index of the newest closed segment.
        long lastIndex = Math.max(applied, lastPurgeableIndex(folder, 0, 0));
        for (Path segmentFile : openSegments) {
            long next = new RaftLogSegment(segmentFile).truncateTornTail(applied);
            lastIndex = Math.max(lastIndex, next - 1);
            if (next <= applied) {
                LOG.info("{} is not needed any more, because a full sync has replaced its entries", segmentFile);
                Files.delete(segmentFile);
            }
        }
        return lastIndex;
    }

    /**
     * Whether the log continues after the applied entry without a gap or a conflict, so that a restart would keep it.
     */
    static boolean continuesAfter(Path folder, AppliedIndex applied) throws IOException {
        return firstIndex(folder) <= applied.index() + 1 && !hasTermConflict(folder, applied);
    }

    /** Whether the log has an entry of another term at the applied index. */
    static boolean hasTermConflict(Path folder, AppliedIndex applied) throws IOException {
        // BOOTSTRAP is a placeholder for data from before the cluster, and corresponds to no entry.
        long term = applied.equals(AppliedIndex.BOOTSTRAP) ? NO_TERM : termAt(folder, applied.index());
        return term != NO_TERM && term != applied.term();
    }

    /** The term of an entry; {@link #NO_TERM} if the files lack it. */
    private static long termAt(Path folder, long index) throws IOException {
        LogEntryProto entry = entryAt(folder, index);
        return entry == null ? NO_TERM : entry.getTerm();
    }

    /** Reads an entry; null if the files lack it, or are damaged before it. */
    static @Nullable LogEntryProto entryAt(Path folder, long index) throws IOException {
        List<Path> files = segmentsAfter(folder, Math.max(0, index) - 1);
        if (files.isEmpty()) {
            return null;
        }
        RaftLogSegment logSegment = new RaftLogSegment(files.getFirst());
        ScanResult scan = logSegment.scan(index - 1, null);
        return scan.nextIndex() == index && scan.nextEntry().isIntact()
                ? logSegment.parse(scan.endOffset(), scan.nextEntry())
                : null;
    }

    /**
     * Verifies the checksums of a file, without changing it.
     *
     * @throws CorruptDataException if the header is damaged, or a closed segment lacks an entry
     */
    static Extent verify(Path path) throws IOException {
        RaftLogSegment logSegment = new RaftLogSegment(path);
        // Ratis fsyncs the header before it writes an entry, so a file without a header must be all zeros.
        boolean hasHeader = Arrays.equals(HEADER, Arrays.copyOf(logSegment.bytes, HEADER_BYTES));
        if (!hasHeader && !logSegment.isZero(0, logSegment.bytes.length)) {
            throw new CorruptDataException(path, 0, "the header of the Raft segment is damaged");
        }
        long lastIndex = lastIndexFromName(path);
        ScanResult scan = logSegment.scan(lastIndex, null);
        long next = scan.nextIndex();
        int end = scan.endOffset();
        boolean isOpen = lastIndex == Long.MAX_VALUE;
        if (!isOpen && next <= lastIndex) {
            throw new CorruptDataException(path, end, "entry " + next + " of the Raft log is missing or damaged");
        }
        return new Extent(
                firstIndexOf(path), next, isOpen && !(hasHeader && logSegment.isZero(end, logSegment.bytes.length)));
    }

    /** Whether the log has an open segment whose end is incomplete. */
    static boolean hasTornTail(Path folder) throws IOException {
        // Only an open segment has no upper bound on its indexes.
        List<Path> openSegments = segmentsAfter(folder, Long.MAX_VALUE - 1);
        return !openSegments.isEmpty() && verify(openSegments.getLast()).isTorn();
    }

    /**
     * Returns the correct name for a closed segment that is shorter than its name says, if it ends with a complete
     * entry at or after {@code lastMin}. Returns null for any other file.
     */
    static @Nullable Path nameAfterTruncation(Path path, long lastMin) throws IOException {
        if (lastIndexFromName(path) == Long.MAX_VALUE) {
            return null;
        }
        RaftLogSegment logSegment = new RaftLogSegment(path);
        long first = firstIndexOf(path);
        ScanResult scan = logSegment.scan(Long.MAX_VALUE, null);
        long last = scan.nextIndex() - 1;
        return scan.endOffset() == logSegment.bytes.length
                        && last >= Math.max(first, lastMin)
                        && last < lastIndexFromName(path)
                ? path.resolveSibling("log_" + first + "-" + last)
                : null;
    }

    /**
     * Returns the last index of the segment with this entry; -1 if no segment follows it. The result comes from the
     * next segment's name, so the segment's own file may be missing.
     */
    static long lastIndexOfSegmentContaining(Path segmentDirectory, long index) {
        return firstIndexes(segmentDirectory)
                .map(first -> first - 1)
                .filter(end -> end >= index)
                .min()
                .orElse(-1);
    }

    /** The index at which each segment of a running member begins, in any order. */
    static LongStream firstIndexes(Path segmentDirectory) {
        // Use File.listFiles, which tolerates that Ratis renames and deletes segments concurrently.
        return Stream.of(Objects.requireNonNullElse(segmentDirectory.toFile().listFiles(), new File[0]))
                .map(File::toPath)
                .filter(file -> lastIndexFromName(file) >= 0)
                .mapToLong(RaftLogSegment::firstIndexOf);
    }

    /** The files that can have entries after an index, in order. */
    static List<Path> segmentsAfter(Path folder, long index) throws IOException {
        try (Stream<Path> files = Files.find(folder, SEARCH_DEPTH, (path, _) -> lastIndexFromName(path) > index)) {
            return files.sorted(Comparator.comparingLong(RaftLogSegment::lastIndexFromName))
                    .toList();
        }
    }

    /** The index at which the files begin; {@link Long#MAX_VALUE} if there are none. */
    static long firstIndex(Path folder) throws IOException {
        List<Path> files = segmentsAfter(folder, -1);
        return files.isEmpty() ? Long.MAX_VALUE : firstIndexOf(files.getFirst());
    }

    private static long firstIndexOf(Path file) {
        String name = file.getFileName().toString();
        return Long.parseLong(name.substring(name.lastIndexOf('_') + 1).split("-", 2)[0]);
    }

    /**
     * Returns the last index in a closed segment's name, {@code Long.MAX_VALUE} for an open segment, or -1 for any
     * other file.
     */
    private static long lastIndexFromName(Path file) {
        String name = file.getFileName().toString();
        Matcher closed = CLOSED_NAME.matcher(name);
        return closed.matches() ? Long.parseLong(closed.group(1)) : name.startsWith(OPEN_PREFIX) ? Long.MAX_VALUE : -1;
    }

    /**
     * Passes the complete entries of a file to the visitor, without changing the file.
     *
     * @throws CorruptDataException at an entry that was changed after it was written
     */
    static void forEachEntry(Path path, Visitor visitor) throws IOException {
        RaftLogSegment logSegment = new RaftLogSegment(path);
        ScanResult scan = logSegment.scan(Long.MAX_VALUE, visitor);
        if (!logSegment.isZero(scan.endOffset(), logSegment.bytes.length)) {
            logSegment.failUnlessTornWrite(scan.endOffset(), scan.nextEntry(), /* mustBeLast= */ true);
        }
    }

    /**
     * Returns the last index of the newest closed segment that is followed by at least this many bytes or entries; -1
     * if there is none.
     */
    static long lastPurgeableIndex(Path folder, long retainedBytes, long retainedEntries) {
        TreeMap<Long, Long> sizes = new TreeMap<>();
        for (File group : Objects.requireNonNullElse(folder.toFile().listFiles(), new File[0])) {
            // Use File.listFiles, which tolerates that Ratis renames and deletes segments concurrently.
            for (File segmentFile : Objects.requireNonNullElse(new File(group, "current").listFiles(), new File[0])) {
                Matcher name = CLOSED_NAME.matcher(segmentFile.getName());
                if (name.matches()) {
                    sizes.put(Long.parseLong(name.group(1)), segmentFile.length());
                }
            }
        }
        long laterBytes = 0;
        for (Map.Entry<Long, Long> sizeByLastIndex : sizes.descendingMap().entrySet()) {
            if (laterBytes >= retainedBytes || sizes.lastKey() - sizeByLastIndex.getKey() >= retainedEntries) {
                return sizeByLastIndex.getKey();
            }
            laterBytes += sizeByLastIndex.getValue();
        }
        return -1;
    }

    /**
     * Truncates this file's torn tail, if any, and fsyncs the file. Returns the index after its last remaining entry.
     *
     * @param applied the last entry that the data directory contains
     */
    private long truncateTornTail(long applied) throws IOException {
        ScanResult scan = scan(Long.MAX_VALUE, null);
        int end = scan.endOffset();
        if (isZero(end, bytes.length)) {
            rewriteAndSync(end, bytes.length);
            return scan.nextIndex();
        }
        // If the invalid entry was already applied, an intact entry after it counts as corruption.
        failUnlessTornWrite(end, scan.nextEntry(), scan.nextIndex() <= applied);
        LOG.warn("{}: removed an incomplete entry at {}", path, end);
        rewriteAndSync(end, end);
        return scan.nextIndex();
    }

    /** The position at which a scan has stopped: the next index, its offset in the file, and the entry there. */
    private record ScanResult(long nextIndex, int endOffset, EntryCheck nextEntry) {}

    /** Scans up to {@code lastIndex} or the first damaged entry. Entries are parsed only if there is a visitor. */
    private ScanResult scan(long lastIndex, @Nullable Visitor visitor) throws IOException {
        long next = firstIndexOf(path);
        int end = HEADER_BYTES;
        EntryCheck entry = checkEntry(end);
        while (entry.isIntact() && next <= lastIndex) {
            if (visitor != null) {
                visitor.accept(parse(end, entry));
            }
            next++;
            end = entry.end();
            entry = checkEntry(end);
        }
        return new ScanResult(next, end, entry);
    }

    /**
     * Throws unless an invalid entry looks like a torn write.
     *
     * @param mustBeLast whether an intact entry after it counts as damage
     */
    private void failUnlessTornWrite(int start, EntryCheck entry, boolean mustBeLast) throws CorruptDataException {
        if (!hasUnwrittenPart(start, entry.end())
                || hasFlippedBit(start, entry)
                || (mustBeLast && isFollowedByIntactEntry(entry))) {
            throw new CorruptDataException(path, start, "an entry of the cluster is damaged");
        }
    }

    /**
     * Rewrites and fsyncs the intact entries. Ratis assumes that all entries that it finds are durable, but the process
     * may have ended before the fsync, or after a failed fsync, whose pages Linux marks as clean.
     */
    private void rewriteAndSync(int intactBytes, int fileBytes) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw");
                AsynchronousFileChannel syncs = FullFsync.open(path)) {
            file.write(bytes, 0, Math.min(intactBytes, fileBytes));
            file.setLength(fileBytes);
            syncs.force(true);
        }
    }

    /**
     * The result of checking one entry.
     *
     * @param end the offset after the entry's checksum; beyond the file if the entry is truncated
     * @param checksumXor the XOR of the stored and the computed checksum; also 0 if there is no checksum
     */
    private record EntryCheck(int end, boolean isIntact, int checksumXor) {}

    /**
     * Checks the entry at an offset. An entry consists of its length as a varint, its bytes, and the checksum of both.
     */
    private EntryCheck checkEntry(int start) {
        int length = 0;
        int offset = start;
        for (int shift = 0; offset < bytes.length && shift < Integer.SIZE; shift += 7) {
            length |= (bytes[offset] & 0x7f) << shift;
            // The last byte of a varint has its high bit clear.
            if (bytes[offset++] >= 0) {
                break;
            }
        }
        long end = (long) offset + Math.max(0, length) + CHECKSUM_BYTES;
        if (length <= 0 || end > bytes.length) {
            return new EntryCheck((int) Math.min(end, Integer.MAX_VALUE), /* isIntact= */ false, 0);
        }
        int checksumOffset = (int) end - CHECKSUM_BYTES;
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, start, checksumOffset - start);
        int checksumXor = (int) checksum.getValue() ^ ByteBuffer.wrap(bytes).getInt(checksumOffset);
        return new EntryCheck((int) end, checksumXor == 0, checksumXor);
    }

    private LogEntryProto parse(int start, EntryCheck entry) throws IOException {
        return LogEntryProto.parseDelimitedFrom(new ByteArrayInputStream(bytes, start, entry.end() - start));
    }

    /**
     * Whether a single flipped bit explains the invalid entry, which indicates corruption instead of a torn write. The
     * check is needed because valid entries can contain zeros too.
     */
    private boolean hasFlippedBit(int start, EntryCheck entry) {
        // Case 1: the bit is in the length prefix. Flip each of its bits, and check the entry again.
        for (int bit = 0; bit < Byte.SIZE * LENGTH_BYTES_MAX && start + bit / Byte.SIZE < bytes.length; bit++) {
            byte mask = (byte) (1 << bit % Byte.SIZE);
            bytes[start + bit / Byte.SIZE] ^= mask;
            boolean isIntactAfterFlip = checkEntry(start).isIntact();
            bytes[start + bit / Byte.SIZE] ^= mask;
            if (isIntactAfterFlip) {
                return true;
            }
        }
        if (entry.checksumXor() == 0) {
            return false;
        }
        // Case 2: the bit is in the data. A CRC is linear, so a flipped bit XORs it with a value (the syndrome) that
        // depends only on the bit's distance from the end. Each CRC shift step gives the syndrome of the next distance.
        int syndrome = 1;
        for (long bit = 0; bit < (long) Byte.SIZE * (entry.end() - start - CHECKSUM_BYTES); bit++) {
            syndrome = (syndrome >>> 1) ^ (-(syndrome & 1) & CRC32C_POLYNOMIAL);
            if (syndrome == entry.checksumXor()) {
                return true;
            }
        }
        // Case 3: the bit is in the stored checksum itself.
        return Integer.bitCount(entry.checksumXor()) == 1 && isFollowedByIntactEntry(entry);
    }

    /** Whether a part of an entry was never written: its end is missing, or one of its sectors has only zeros. */
    private boolean hasUnwrittenPart(int start, int end) {
        if (end > bytes.length) {
            return bytes.length - start <= ENTRY_BYTES_MAX;
        }
        // Unwritten space is zero-filled, so a write that stopped early leaves a zero as the last byte.
        if (bytes[end - 1] == 0) {
            return true;
        }
        int from = start;
        while (from < end) {
            int next = Math.min(end, from - from % SECTOR_BYTES + SECTOR_BYTES);
            if (isZero(from, next)) {
                return true;
            }
            from = next;
        }
        return false;
    }

    /**
     * Whether an intact entry follows. This alone does not prove damage, because a disk can write unsynced entries in
     * any order.
     */
    private boolean isFollowedByIntactEntry(EntryCheck entry) {
        return entry.end() < bytes.length && checkEntry(entry.end()).isIntact();
    }

    private boolean isZero(int from, int to) {
        for (int i = from; i < to; i++) {
            if (bytes[i] != 0) {
                return false;
            }
        }
        return true;
    }
}
