package io.synap.replication.tiering;

import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Describes the content of a reseal, a history file that is copied from other files. The bytes between its parts are
 * zeros. Immutable.
 *
 * @param parts in ascending order; none is empty
 */
record HistoryFileCopy(List<HistoryFileState> sources, List<Part> parts) {

    /** The bytes at a position of the copy are those at a position of a source. */
    record Part(int position, HistoryFileState source, int sourcePosition, int length) {}

    /** A copy of one file, with zeros in some ranges, which are in ascending order. */
    static HistoryFileCopy erasing(HistoryFileState source, int length, List<HistoryFileRange> erased) {
        List<Part> parts = new ArrayList<>();
        int from = 0;
        for (HistoryFileRange range : erased) {
            parts.add(new Part(from, source, from, range.position() - from));
            from = range.position() + range.length();
        }
        parts.add(new Part(from, source, from, length - from));
        parts.removeIf(part -> part.length == 0);
        return new HistoryFileCopy(List.of(source), parts);
    }

    /** A copy of some ranges, one after another. */
    static HistoryFileCopy merging(List<HistoryFileRange> ranges, Function<HistoryFileId, HistoryFileState> states) {
        List<Part> parts = new ArrayList<>();
        int position = 0;
        for (HistoryFileRange range : ranges) {
            parts.add(new Part(position, states.apply(range.fileId()), range.position(), range.length()));
            position += range.length();
        }
        List<HistoryFileState> sources =
                parts.stream().map(Part::source).distinct().toList();
        parts.removeIf(part -> part.length == 0);
        return new HistoryFileCopy(sources, parts);
    }

    /** Returns the parts that overlap a range of the copy, cut to that range. */
    List<Part> partsWithin(int position, int length) {
        List<Part> within = new ArrayList<>();
        int end = position + length;
        for (int at = firstPartEndingAfter(position); at < parts.size() && parts.get(at).position < end; at++) {
            Part part = parts.get(at);
            int from = Math.max(position, part.position);
            int to = Math.min(end, part.position + part.length);
            within.add(new Part(from, part.source, part.sourcePosition + from - part.position, to - from));
        }
        return within;
    }

    private int firstPartEndingAfter(int position) {
        int low = 0;
        int high = parts.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (parts.get(middle).position + parts.get(middle).length <= position) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
