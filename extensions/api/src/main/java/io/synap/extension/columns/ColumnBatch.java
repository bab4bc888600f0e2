package io.synap.extension.columns;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The data of an event in columns; docs/internals/data-format.md has the format. Columns with similar content form a group, which is
 * one zstd frame. A reader decompresses only the groups that it asks for. Immutable.
 */
public final class ColumnBatch {
    /** Of all columns before compression. This bounds the heap that a hostile batch can take. */
    public static final int PLAIN_BYTES_MAX = 2 << 20;

    /** A batch of requests in rows starts with 1, and an LZ4 frame with 4. */
    private static final byte VERSION = 2;

    private static final int GROUPS_MAX = 16;
    private static final int GROUP_COLUMNS_MAX = 256;

    /** A frame's overhead exceeds what it saves below this size. */
    private static final int COMPRESSED_BYTES_MIN = 48;

    private record Group(List<Integer> lengths, int plainLength, int start, int storedLength) {}

    private final byte[] data;
    private final List<Group> groups = new ArrayList<>();

    /** @throws IllegalArgumentException if it is damaged */
    public ColumnBatch(byte[] data) {
        this.data = data;
        ColumnReader header = new ColumnReader(data, 0, data.length);
        ColumnReader.require(header.nextByte() == VERSION);
        int remainingBytes = PLAIN_BYTES_MAX;
        while (header.hasMore()) {
            ColumnReader.require(groups.size() < GROUPS_MAX);
            List<Integer> lengths = new ArrayList<>();
            int remainingBeforeGroup = remainingBytes;
            for (int columns = header.readVarintBelow(GROUP_COLUMNS_MAX + 1); columns > 0; columns--) {
                lengths.add(header.readVarintBelow(remainingBytes + 1));
                remainingBytes -= lengths.getLast();
            }
            int start = header.skipText();
            groups.add(new Group(lengths, remainingBeforeGroup - remainingBytes, start, header.position() - start));
        }
    }

    public static boolean isColumnar(byte[] data) {
        return data.length > 0 && data[0] == VERSION;
    }

    /** Empty if the columns exceed {@link #PLAIN_BYTES_MAX}. A group has at most 256 columns. */
    public static Optional<byte[]> encode(List<List<ColumnWriter>> groups) {
        long total = groups.stream()
                .flatMap(List::stream)
                .mapToLong(ColumnWriter::length)
                .sum();
        if (total > PLAIN_BYTES_MAX) {
            return Optional.empty();
        }
        ColumnWriter batch = new ColumnWriter((int) total / 2 + 64);
        ColumnWriter plain = new ColumnWriter((int) total);
        batch.put(VERSION);
        for (List<ColumnWriter> group : groups) {
            plain.clear();
            batch.writeVarint(group.size());
            for (ColumnWriter column : group) {
                batch.writeVarint(column.length());
                column.appendTo(plain);
            }
            byte[] frame = plain.length() < COMPRESSED_BYTES_MIN ? plain.toArray() : plain.compressed();
            byte[] stored = frame.length < plain.length() ? frame : plain.toArray();
            batch.writeVarint(stored.length);
            batch.put(stored, 0, stored.length);
        }
        return Optional.of(batch.toArray());
    }

    /**
     * Decompresses a group.
     *
     * @throws IllegalArgumentException if it is missing or damaged, or has fewer columns than these
     */
    public List<ColumnReader> columns(int groupIndex, int columnsMin) {
        ColumnReader.require(groupIndex < groups.size());
        Group group = groups.get(groupIndex);
        ColumnReader.require(group.lengths().size() >= columnsMin);
        boolean isPlain = group.storedLength() == group.plainLength();
        byte[] plain = isPlain ? data : Zstd.decompress(data, group.start(), group.storedLength(), group.plainLength());
        List<ColumnReader> columns = new ArrayList<>();
        int position = isPlain ? group.start() : 0;
        for (int length : group.lengths()) {
            columns.add(new ColumnReader(plain, position, position + length));
            position += length;
        }
        return columns;
    }
}
