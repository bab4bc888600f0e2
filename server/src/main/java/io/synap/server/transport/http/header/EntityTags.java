package io.synap.server.transport.http.header;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.value.JsonObjectReader;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Evaluates the headers of conditional requests (RFC 9110, section 13.1). Stateless.
 *
 * <p>An ETag is the key's version in quotes, with the suffix {@link #RAW} for a value sent as raw bytes. Caches must
 * distinguish the two representations, but conditional writes ignore the suffix. Versions start at 1, so 0 means an
 * absent key.
 */
public final class EntityTags {
    public static final String RAW = "-raw";
    private static final String WEAK = "W/";

    private record Tag(String opaque, boolean weak) {
        boolean hasVersion(long version) {
            return version().equals(Long.toString(version));
        }

        /** The key's version, in any representation. */
        String version() {
            return opaque.endsWith(RAW) ? opaque.substring(0, opaque.length() - RAW.length()) : opaque;
        }
    }

    private EntityTags() {}

    public static boolean isAny(String header) {
        return header.strip().equals("*");
    }

    /** Returns whether If-None-Match lists this version in any representation, by weak comparison. */
    public static boolean matchesWeakly(String header, long version) {
        return isAny(header) || parse(header).stream().anyMatch(tag -> tag.hasVersion(version));
    }

    /** Returns whether If-None-Match lists exactly this representation, so that the client has it cached. */
    public static boolean matchesRepresentation(String header, long version, String suffix) {
        return isAny(header)
                || parse(header).stream().anyMatch(tag -> tag.opaque().equals(version + suffix));
    }

    /** Returns whether If-Match lists this version, by strong comparison. */
    public static boolean matchesStrongly(String header, long version) {
        return isAny(header) || parse(header).stream().anyMatch(tag -> !tag.weak() && tag.hasVersion(version));
    }

    /**
     * Returns the version that a compare-and-set must expect for this If-Match header. A single tag is used directly.
     * With several tags, the current version is returned if it is among them, and the write verifies it again.
     *
     * @throws SynapException VERSION_MISMATCH if no tag can match
     */
    public static long expectedVersion(String header, LongSupplier currentVersion) {
        List<Tag> tags = parse(header);
        if (tags.size() > 1) {
            long current = currentVersion.getAsLong();
            if (current != 0 && matchesStrongly(header, current)) {
                return current;
            }
        } else if (!tags.getFirst().weak()) {
            return version(tags.getFirst().version());
        }
        throw new SynapException(ErrorCode.VERSION_MISMATCH);
    }

    private static long version(String opaque) {
        try {
            long version = Long.parseLong(opaque);
            if (version > 0 && opaque.equals(Long.toString(version))) {
                return version;
            }
        } catch (NumberFormatException e) {
            // The tag is not a version, so it is a mismatch.
        }
        throw new SynapException(ErrorCode.VERSION_MISMATCH);
    }

    /** Parses a non-empty list of tags. A comma inside quotes is part of the tag. */
    private static List<Tag> parse(String header) {
        List<Tag> tags = new ArrayList<>(1);
        int index = 0;
        while (index < header.length()) {
            char c = header.charAt(index);
            if (c == ',' || c == ' ' || c == '\t') {
                index++;
                continue;
            }
            boolean weak = header.startsWith(WEAK, index);
            int open = weak ? index + WEAK.length() : index;
            int close = header.indexOf('"', open + 1);
            if (open >= header.length() || header.charAt(open) != '"' || close < 0) {
                throw malformed();
            }
            tags.add(new Tag(header.substring(open + 1, close), weak));
            index = close + 1;
        }
        if (tags.isEmpty()) {
            throw malformed();
        }
        return tags;
    }

    private static SynapException malformed() {
        return JsonObjectReader.invalid(
                "If-Match and If-None-Match take versions in quotes, separated by commas, or *");
    }
}
