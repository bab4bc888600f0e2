package io.synap.replication.raft;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileStore;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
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
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A segment file of the Raft log. A member that was killed, or lost power, may leave the last one incomplete, with
 * zeros for what was not written. Ratis would refuse to start, so that end is removed. Damage can look the same, so {@link
 * RaftStorageCheck} must have compared the log with what the member has acknowledged.
 */
final class RaftLogSegment {
    @FunctionalInterface
    interface Visitor {
        void accept(LogEntryProto entry) throws IOException;
    }

    /**
     * The intact entries at the start of a file.
     *
     * @param next the index after the last of them
     * @param isTorn whether something incomplete follows them
     */
    record Extent(long first, long next, boolean isTorn) {}

    private static final Logger LOG = LoggerFactory.getLogger(RaftLogSegment.class);
    private static final String OPEN = "log_inprogress_";
    private static final Pattern CLOSED = Pattern.compile("log_\\d+-(\\d+)");
    /** That of CRC32C, with the bits in the order in which it takes them. */
    private static final int POLYNOMIAL = 0x82f63b78;

    private static final long NO_TERM = -1;
    private static final int DEPTH = 3;
    private static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);
    private static final int HEADER_BYTES = HEADER.length;
    private static final int LENGTH_BYTES_MAX = 3;
    private static final int CHECKSUM_BYTES = 4;
    private static final int ENTRY_BYTES_MAX = 2 << 20;

    /** Disks write these as a whole. */
    private static final int SECTOR_BYTES = 512;

    private final Path path;
    private final byte[] bytes;

    private RaftLogSegment(Path path) throws IOException {
        this.path = path;
        this.bytes = Files.readAllBytes(path);
    }

    /**
     * Like {@link #repair(Path, long)}, and deletes a log that conflicts with the applied entry of a full sync. Ratis does not
     * compare their terms, and as a leader would replicate the uncommitted entries. The term and the vote stay.
     */
    static long repair(FileStore files, Path folder, @Nullable AppliedIndex applied) throws IOException {
        long last = repair(folder, applied == null ? -1 : applied.index());
        if (applied == null || !conflicts(folder, applied)) {
            return last;
        }
        long index = applied.index();
        long term = termAt(folder, index);
        // An earlier version kept the conflict, and can have acknowledged entries after it. Each term begins a file.
        long nextTerm = termAt(folder, index + 1);
        boolean keepsLater = nextTerm >= applied.term() && nextTerm != term;
        List<Path> kept = keepsLater ? after(folder, index) : List.of();
        Path conflicting = after(folder, index - 1).getFirst();
        if (kept.contains(conflicting)) {
            return last;
        }
        LOG.info("{} has uncommitted entries of term {}, which a full sync has replaced", conflicting, term);
        for (Path each : after(folder, -1)) {
            if (!each.equals(conflicting) && !kept.contains(each)) {
                Files.delete(each);
            }
        }
        // The conflict goes last, so that the start after a crash finds it again.
        Path directory = Objects.requireNonNull(conflicting.getParent());
        files.syncDirectory(directory);
        Files.delete(conflicting);
        files.syncDirectory(directory);
        return keepsLater ? last : index;
    }

    /**
     * Removes incomplete entries at the end, and the file if the data directory has everything in it and later entries,
     * from a full sync: Ratis would append the next entry to it and fail, because those between are missing.
     *
     * @param folder where Ratis keeps its files
     * @param applied the last entry that the data directory contains; -1 for none
     * @return the last entry that the data directory or the files contain; -1 for none
     * @throws CorruptDataException if an entry was changed after it was written
     */
    static long repair(Path folder, long applied) throws IOException {
        List<Path> open;
        try (Stream<Path> files = Files.find(
                folder, DEPTH, (path, _) -> path.getFileName().toString().startsWith(OPEN))) {
            open = files.toList();
        }
        long last = Math.max(applied, lastPurgeableIndex(folder, 0, 0));
        for (Path each : open) {
            long next = new RaftLogSegment(each).repair(applied);
            last = Math.max(last, next - 1);
            if (next <= applied) {
                LOG.info("{} is not needed any more, because a full sync has replaced its entries", each);
                Files.delete(each);
            }
        }
        return last;
    }

    /** Whether the log has the entries after an applied one, and a start at that entry would keep them. */
    static boolean continues(Path folder, AppliedIndex applied) throws IOException {
        return firstIndex(folder) <= applied.index() + 1 && !conflicts(folder, applied);
    }

    /** Whether the log has an entry of another term at the applied index. */
    static boolean conflicts(Path folder, AppliedIndex applied) throws IOException {
        long term = applied.equals(AppliedIndex.BOOTSTRAP) ? NO_TERM : termAt(folder, applied.index());
        return term != NO_TERM && term != applied.term();
    }

    /** The term of an entry; {@link #NO_TERM} if the files lack it. */
    private static long termAt(Path folder, long index) throws IOException {
        LogEntryProto entry = entryAt(folder, index);
        return entry == null ? NO_TERM : entry.getTerm();
    }

    /** Null if the files lack the entry, or are not intact up to it. */
    static @Nullable LogEntryProto entryAt(Path folder, long index) throws IOException {
        List<Path> files = after(folder, Math.max(0, index) - 1);
        if (files.isEmpty()) {
            return null;
        }
        RaftLogSegment file = new RaftLogSegment(files.getFirst());
        Scan scan = file.scan(index - 1, null);
        return scan.next() == index && scan.following().isIntact() ? file.parse(scan.end(), scan.following()) : null;
    }

    /**
     * Verifies the checksums of a file, without changing it.
     *
     * @throws CorruptDataException if the header is damaged, or a closed segment lacks an entry
     */
    static Extent verify(Path path) throws IOException {
        RaftLogSegment file = new RaftLogSegment(path);
        // Ratis syncs the header before it writes an entry.
        boolean hasHeader = Arrays.equals(HEADER, Arrays.copyOf(file.bytes, HEADER_BYTES));
        if (!hasHeader && !file.isZero(0, file.bytes.length)) {
            throw new CorruptDataException(path, 0, "the header of the Raft segment is damaged");
        }
        long last = lastIndexMax(path);
        Scan scan = file.scan(last, null);
        long next = scan.next();
        int end = scan.end();
        boolean isOpen = last == Long.MAX_VALUE;
        if (!isOpen && next <= last) {
            throw new CorruptDataException(path, end, "entry " + next + " of the Raft log is missing or damaged");
        }
        return new Extent(firstIndexOf(path), next, isOpen && !(hasHeader && file.isZero(end, file.bytes.length)));
    }

    /** Whether the log has an open segment whose end is incomplete. */
    static boolean hasTornTail(Path folder) throws IOException {
        List<Path> open = after(folder, Long.MAX_VALUE - 1);
        return !open.isEmpty() && verify(open.getLast()).isTorn();
    }

    /** The name for a closed segment that ends early, with a whole entry that is not before {@code lastMin}; null for any other file. */
    static @Nullable Path nameAfterTruncation(Path path, long lastMin) throws IOException {
        if (lastIndexMax(path) == Long.MAX_VALUE) {
            return null;
        }
        RaftLogSegment file = new RaftLogSegment(path);
        long first = firstIndexOf(path);
        Scan scan = file.scan(Long.MAX_VALUE, null);
        long last = scan.next() - 1;
        return scan.end() == file.bytes.length && last >= Math.max(first, lastMin) && last < lastIndexMax(path)
                ? path.resolveSibling("log_" + first + "-" + last)
                : null;
    }

    /** The last index of the segment with this entry, whose file can be missing; -1 if no segment follows it. */
    static long endOfSegment(Path current, long index) {
        // As File, because Ratis renames and deletes them meanwhile.
        return Stream.of(Objects.requireNonNullElse(current.toFile().listFiles(), new File[0]))
                .map(File::toPath)
                .filter(file -> lastIndexMax(file) >= 0)
                .mapToLong(file -> firstIndexOf(file) - 1)
                .filter(end -> end >= index)
                .min()
                .orElse(-1);
    }

    /** The files that can have entries after an index, in order. */
    static List<Path> after(Path folder, long index) throws IOException {
        try (Stream<Path> files = Files.find(folder, DEPTH, (path, _) -> lastIndexMax(path) > index)) {
            return files.sorted(Comparator.comparingLong(RaftLogSegment::lastIndexMax))
                    .toList();
        }
    }

    /** The index at which the files begin; {@link Long#MAX_VALUE} if there are none. */
    static long firstIndex(Path folder) throws IOException {
        List<Path> files = after(folder, -1);
        return files.isEmpty() ? Long.MAX_VALUE : firstIndexOf(files.getFirst());
    }

    private static long firstIndexOf(Path file) {
        String name = file.getFileName().toString();
        return Long.parseLong(name.substring(name.lastIndexOf('_') + 1).split("-", 2)[0]);
    }

    private static long lastIndexMax(Path file) {
        String name = file.getFileName().toString();
        Matcher closed = CLOSED.matcher(name);
        return closed.matches() ? Long.parseLong(closed.group(1)) : name.startsWith(OPEN) ? Long.MAX_VALUE : -1;
    }

    /**
     * Passes the complete entries of a file, without changing it.
     *
     * @throws CorruptDataException at an entry that was changed after it was written
     */
    static void read(Path path, Visitor visitor) throws IOException {
        RaftLogSegment file = new RaftLogSegment(path);
        Scan scan = file.scan(Long.MAX_VALUE, visitor);
        if (!file.isZero(scan.end(), file.bytes.length)) {
            file.ensureTorn(scan.end(), scan.following(), true);
        }
    }

    /** The last entry of the newest file after which there are at least so many bytes or entries; -1 if there is none. */
    static long lastPurgeableIndex(Path folder, long bytes, long entries) {
        TreeMap<Long, Long> sizes = new TreeMap<>();
        for (File group : Objects.requireNonNullElse(folder.toFile().listFiles(), new File[0])) {
            // As File, because Ratis renames and deletes them meanwhile.
            for (File each : Objects.requireNonNullElse(new File(group, "current").listFiles(), new File[0])) {
                Matcher name = CLOSED.matcher(each.getName());
                if (name.matches()) {
                    sizes.put(Long.parseLong(name.group(1)), each.length());
                }
            }
        }
        long after = 0;
        for (Map.Entry<Long, Long> each : sizes.descendingMap().entrySet()) {
            if (after >= bytes || sizes.lastKey() - each.getKey() >= entries) {
                return each.getKey();
            }
            after += each.getValue();
        }
        return -1;
    }

    /**
     * Returns the index after the last entry that is left.
     *
     * @param applied the last entry that the data directory contains
     */
    private long repair(long applied) throws IOException {
        Scan scan = scan(Long.MAX_VALUE, null);
        int end = scan.end();
        if (isZero(end, bytes.length)) {
            rewrite(end, bytes.length);
            return scan.next();
        }
        ensureTorn(end, scan.following(), scan.next() <= applied);
        LOG.warn("{}: removed an incomplete entry at {}", path, end);
        rewrite(end, end);
        return scan.next();
    }

    /** The position at which a scan has stopped: the next index, its offset in the file, and the entry there. */
    private record Scan(long next, int end, Entry following) {}

    /** Reads the intact entries up to an index. They are parsed only for a visitor. */
    private Scan scan(long lastMax, @Nullable Visitor visitor) throws IOException {
        long next = firstIndexOf(path);
        int end = HEADER_BYTES;
        Entry entry = entry(end);
        while (entry.isIntact() && next <= lastMax) {
            if (visitor != null) {
                visitor.accept(parse(end, entry));
            }
            next++;
            end = entry.end();
            entry = entry(end);
        }
        return new Scan(next, end, entry);
    }

    /** @param mustBeLast whether an intact entry after it counts as damage */
    private void ensureTorn(int start, Entry entry, boolean mustBeLast) throws CorruptDataException {
        if (!isTorn(start, entry.end()) || hasFlippedBit(start, entry) || (mustBeLast && isFollowed(entry))) {
            throw new CorruptDataException(path, start, "an entry of the cluster is damaged");
        }
    }

    /**
     * Ratis takes all entries that it finds for durable. But the member can have ended before it synced them, or after a failed
     * sync, whose pages Linux treats as written. So they are written again.
     */
    private void rewrite(int end, int size) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            file.write(bytes, 0, Math.min(end, size));
            file.setLength(size);
            file.getFD().sync();
        }
    }

    /**
     * @param end where it ends, with its checksum; beyond the file if that is too short
     * @param difference the bits in which its checksum is wrong; 0 also if it has none
     */
    private record Entry(int end, boolean isIntact, int difference) {}

    /** An entry has its length in the format of Protocol Buffers, its bytes, and the checksum of both. */
    private Entry entry(int start) {
        int length = 0;
        int at = start;
        for (int shift = 0; at < bytes.length && shift < Integer.SIZE; shift += 7) {
            length |= (bytes[at] & 0x7f) << shift;
            if (bytes[at++] >= 0) {
                break;
            }
        }
        long end = (long) at + Math.max(0, length) + CHECKSUM_BYTES;
        if (length <= 0 || end > bytes.length) {
            return new Entry((int) Math.min(end, Integer.MAX_VALUE), false, 0);
        }
        int checked = (int) end - CHECKSUM_BYTES;
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, start, checked - start);
        int difference = (int) checksum.getValue() ^ ByteBuffer.wrap(bytes).getInt(checked);
        return new Entry((int) end, difference == 0, difference);
    }

    private LogEntryProto parse(int start, Entry entry) throws IOException {
        return LogEntryProto.parseDelimitedFrom(new ByteArrayInputStream(bytes, start, entry.end() - start));
    }

    /** Whether one changed bit explains what is wrong. Zeros in an entry do not prove that it was not written. */
    private boolean hasFlippedBit(int start, Entry entry) {
        for (int bit = 0; bit < Byte.SIZE * LENGTH_BYTES_MAX && start + bit / Byte.SIZE < bytes.length; bit++) {
            byte mask = (byte) (1 << bit % Byte.SIZE);
            bytes[start + bit / Byte.SIZE] ^= mask;
            boolean explains = entry(start).isIntact();
            bytes[start + bit / Byte.SIZE] ^= mask;
            if (explains) {
                return true;
            }
        }
        if (entry.difference() == 0) {
            return false;
        }
        // What a changed bit does to a checksum depends only on its distance from the end.
        int effect = 1;
        for (long bit = 0; bit < (long) Byte.SIZE * (entry.end() - start - CHECKSUM_BYTES); bit++) {
            effect = (effect >>> 1) ^ (-(effect & 1) & POLYNOMIAL);
            if (effect == entry.difference()) {
                return true;
            }
        }
        return Integer.bitCount(entry.difference()) == 1 && isFollowed(entry);
    }

    /** Whether a part of an entry was never written: its end is missing, or one of its sectors has only zeros. */
    private boolean isTorn(int start, int end) {
        if (end > bytes.length) {
            return bytes.length - start <= ENTRY_BYTES_MAX;
        }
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

    /** Whether there is an intact entry after it. A disk can write those that were not acknowledged in any order. */
    private boolean isFollowed(Entry entry) {
        return entry.end() < bytes.length && entry(entry.end()).isIntact();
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
