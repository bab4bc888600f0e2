package io.synap.server.data.collection.bits;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.server.data.collection.CollectionArgumentParser;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.List;

/**
 * One execution of LCS (longest common subsequence). Confined to one event loop.
 *
 * <p>The dynamic-programming table holds the LCS length for each pair of prefixes. Along a row the length grows by 0 or
 * 1, so a row is stored as bits, and one addition computes 64 cells. Source: Heikki Hyyrö, "Bit-parallel LCS-length
 * computation revisited".
 */
final class RespLcsCommand {

    private static final int STRING_BYTES_MAX = 256 * 1024;

    /** The limit of Redis with its default settings. */
    private static final long CELLS_MAX = 1L << 27;

    /** Equal bytes in both strings, at these offsets. */
    private record Match(int left, int right, int length) {}

    private byte[] left = {};
    private byte[] right = {};
    private boolean wantsLength;
    private boolean wantsMatches;
    private boolean withLengths;
    private long matchLengthMin;

    private RespLcsCommand() {}

    static void execute(RespCommandContext request) {
        RespLcsCommand search = new RespLcsCommand();
        search.read(request);
        try (Arena arena = Arena.ofConfined()) {
            search.reply(request.reply(), search.backtrack(search.buildTable(arena)));
        }
    }

    private void read(RespCommandContext request) {
        request.access().begin(request.shardMaskOf(1, 2));
        try {
            long first = find(request, 1);
            long second = find(request, 2);
            readOptions(request);
            if ((StringValueAccessor.length(first) + 1L) * (StringValueAccessor.length(second) + 1) > CELLS_MAX) {
                throw CollectionArgumentParser.error(
                        "Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len");
            }
            left = copy(request, first);
            right = copy(request, second);
        } finally {
            request.access().commit();
        }
    }

    private static long find(RespCommandContext request, int key) {
        try {
            return StringValueAccessor.read(request, key);
        } catch (SynapException e) {
            throw e.code() == ErrorCode.WRONG_TYPE
                    ? CollectionArgumentParser.error("The specified keys must contain string values")
                    : e;
        }
    }

    private static byte[] copy(RespCommandContext request, long entry) {
        int length = StringValueAccessor.length(entry);
        if (length > STRING_BYTES_MAX) {
            throw CollectionArgumentParser.error("String too long for LCS");
        }
        long bytes = request.access().scratch(length);
        if (length > 0) {
            KeyValueEntry.copyValue(entry, 0, length, bytes);
        }
        return RawMemory.toArray(bytes, length);
    }

    private void readOptions(RespCommandContext request) {
        for (int i = 3; i < request.count(); i++) {
            if (request.is(i, "IDX")) {
                wantsMatches = true;
            } else if (request.is(i, "LEN")) {
                wantsLength = true;
            } else if (request.is(i, "WITHMATCHLEN")) {
                withLengths = true;
            } else if (request.is(i, "MINMATCHLEN") && i + 1 < request.count()) {
                matchLengthMin = request.integer(++i);
            } else {
                throw CollectionArgumentParser.syntaxError();
            }
        }
        if (wantsLength && wantsMatches) {
            throw CollectionArgumentParser.error("If you want both the length and indexes, please just use IDX.");
        }
    }

    private long rowBytes() {
        return 8L * Math.ceilDiv(right.length, 64);
    }

    /**
     * Builds the table and returns its address. Bit j of row i is 0 if byte j of the right string lengthens the LCS
     * with the first i bytes of the left string.
     */
    private long buildTable(Arena arena) {
        long rowBytes = rowBytes();
        // For each of the 256 byte values, build a bit mask of its positions in the right string.
        long matchMasksAddress = arena.allocate(256 * rowBytes + 1, 8).address();
        for (int j = 0; j < right.length; j++) {
            long wordAddress = matchMasksAddress + (right[j] & 0xff) * rowBytes + j / 64 * 8L;
            RawMemory.putLong(wordAddress, RawMemory.getLong(wordAddress) | 1L << j);
        }
        long tableAddress = arena.allocate((left.length + 1) * rowBytes + 1, 8).address();
        RawMemory.fill(tableAddress, rowBytes, (byte) -1);
        for (int i = 0; i < left.length; i++) {
            long rowAddress = tableAddress + i * rowBytes;
            long matchMaskAddress = matchMasksAddress + (left[i] & 0xff) * rowBytes;
            long carry = 0;
            for (long at = 0; at < rowBytes; at += 8) {
                // Hyyrö's recurrence: next = (above + matched) | (above & ~matched), with the carry passed from word to
                // word.
                long above = RawMemory.getLong(rowAddress + at);
                long matched = above & RawMemory.getLong(matchMaskAddress + at);
                long sum = above + matched + carry;
                carry = (matched | (above & ~sum)) >>> 63;
                RawMemory.putLong(rowAddress + rowBytes + at, sum | (above & ~matched));
            }
        }
        return tableAddress;
    }

    /** Returns the matches from last to first. Ties between results of equal length are broken as in Redis. */
    private List<Match> backtrack(long tableAddress) {
        List<Match> matches = new ArrayList<>();
        // Walk back from the ends of both strings. On a mismatch, a 0 bit means that the right byte contributes to the
        // LCS, so skip the left byte; otherwise skip the right one.
        int i = left.length;
        int j = right.length;
        while (i > 0 && j > 0) {
            int length = 0;
            while (length < Math.min(i, j) && left[i - 1 - length] == right[j - 1 - length]) {
                length++;
            }
            if (length > 0) {
                i -= length;
                j -= length;
                matches.add(new Match(i, j, length));
            } else if ((RawMemory.getLong(tableAddress + i * rowBytes() + (j - 1) / 64 * 8L) & 1L << (j - 1)) == 0) {
                i--;
            } else {
                j--;
            }
        }
        return matches;
    }

    private void reply(RespReplyEncoder reply, List<Match> matches) {
        int length = matches.stream().mapToInt(Match::length).sum();
        if (wantsLength) {
            reply.integer(length);
        } else if (wantsMatches) {
            List<Match> reportedMatches = matches.stream()
                    .filter(match -> match.length >= matchLengthMin)
                    .toList();
            reply.map(2);
            reply.bulk("matches");
            reply.array(reportedMatches.size());
            reportedMatches.forEach(match -> reply(reply, match));
            reply.bulk("len");
            reply.integer(length);
        } else {
            byte[] common = new byte[length];
            for (Match match : matches) {
                length -= match.length;
                System.arraycopy(left, match.left, common, length, match.length);
            }
            reply.bulk(common);
        }
    }

    private void reply(RespReplyEncoder reply, Match match) {
        reply.array(withLengths ? 3 : 2);
        for (int first : new int[] {match.left, match.right}) {
            reply.array(2);
            reply.integer(first);
            reply.integer(first + match.length - 1L);
        }
        if (withLengths) {
            reply.integer(match.length);
        }
    }
}
