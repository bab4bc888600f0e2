package io.synap.server.core.value;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.nio.charset.StandardCharsets;
import java.util.Set;

/**
 * Scans a request's JSON while it arrives, so that a request that is too large is rejected before it is parsed. It
 * estimates the heap memory of the parsed document, where small values need many times the size of their text, and
 * counts the elements of lists. Confined to its owner.
 */
public final class JsonHeapEstimate {
    /** An upper limit for any value of limits.command_batch_max. */
    private static final int ELEMENTS_MAX = 100_000;

    /** Arguments that can be any JSON of any length. */
    private static final Set<String> FREE = Set.of("value", "payload", "data", "info", "metadata", "headers");

    /**
     * The heap bytes that each character outside of strings stands for, with compact object headers and references.
     */
    private static final int[] COSTS = costs();

    /** The nesting depth of arguments: 1, or 2 if they are in an envelope; 0 for JSON without arguments. */
    private final int argumentDepth;

    private long bytes;
    /** UTF-16 or UTF-32. A byte of any character can look like a quotation mark there, so strings count like structure. */
    private boolean isWide;

    private boolean inString;
    private boolean escaped;
    private int depth;
    /** The position of the last string at the depth of arguments. */
    private int nameStart;

    private int nameEnd;
    private boolean inList;
    private int elements;

    /** @param argumentDepth the nesting depth of arguments; 0 for JSON without arguments */
    public JsonHeapEstimate(int argumentDepth) {
        this.argumentDepth = argumentDepth;
    }

    /** The estimate for a whole document. */
    public static long bytesOf(byte[] document) {
        JsonHeapEstimate meter = new JsonHeapEstimate(0);
        meter.scan(document, 0, document.length);
        return meter.bytes;
    }

    /** The estimate for the part that was scanned. */
    public long bytes() {
        return bytes;
    }

    /**
     * Scans the next part.
     *
     * @param document everything that has arrived, from its start
     * @throws SynapException INVALID_ARGUMENT if a list has too many elements
     */
    public void scan(byte[] document, int from, int to) {
        long sum = (long) to - from;
        for (int i = from; i < to; i++) {
            byte letter = document[i];
            if (!inString) {
                if (letter >= 0 && COSTS[letter] != 0) {
                    sum += COSTS[letter];
                    structure(letter, i, document);
                }
            } else if (escaped) {
                escaped = false;
            } else if (letter == '\\') {
                escaped = true;
            } else if (letter == '"') {
                inString = false;
                if (depth == argumentDepth) {
                    nameEnd = i;
                }
            }
        }
        bytes += sum;
    }

    private void structure(byte letter, int at, byte[] document) {
        isWide |= letter == 0;
        if (isWide) {
            return;
        }
        switch (letter) {
            case '"' -> {
                inString = true;
                if (depth == argumentDepth) {
                    nameStart = at + 1;
                }
            }
            case '{', '[' -> {
                if (depth++ == argumentDepth && argumentDepth > 0) {
                    inList = !FREE.contains(name(document));
                    elements = 0;
                }
            }
            case '}', ']' -> depth--;
            case ',' -> {
                if (inList && depth == argumentDepth + 1 && ++elements >= ELEMENTS_MAX) {
                    throw new SynapException(
                            ErrorCode.INVALID_ARGUMENT,
                            "field '" + JsonObjectReader.shorten(name(document))
                                    + "' holds more elements than limits.command_batch_max allows");
                }
            }
            default -> {}
        }
    }

    private String name(byte[] document) {
        return new String(document, nameStart, Math.max(0, nameEnd - nameStart), StandardCharsets.UTF_8);
    }

    private static int[] costs() {
        int[] costs = new int[128];
        // Only UTF-16 and UTF-32 have it, at the latest after the first bracket.
        costs[0] = 1;
        costs['{'] = 152;
        costs['['] = 96;
        costs['}'] = 1;
        costs[']'] = 1;
        costs['"'] = 56;
        costs[':'] = 16;
        costs[','] = 20;
        // A number with one of these is a decimal.
        costs['.'] = 32;
        costs['e'] = 32;
        costs['E'] = 32;
        return costs;
    }
}
