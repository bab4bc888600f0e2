package io.synap.logs.parse;

/** Removes what CRI, {@code docker compose logs} and {@code kubectl logs} write before a program's line. Confined to one thread. */
final class ContainerLineUnwrapper {
    /** The length of yyyy-MM-dd, and so the index of the T in an ISO 8601 timestamp. */
    private static final int ISO_DATE_CHARS = 10;

    /** The number of characters after the prefix that are searched for the program's own timestamp. */
    private static final int TIME_SEARCH_CHARS_MAX = 48;

    private static final int NAME_CHARS_MAX = 128;

    /** The option --timestamps always writes nine decimal places, and then Z or the node's offset. */
    private static final int TIMESTAMP_CHARS = "2026-03-01T10:00:00.123456789".length();

    private final TimestampParser timestampParser;
    /** Whether an earlier line has shown that the stream has container name prefixes. */
    private boolean hasNamePrefixes;

    private boolean hasTimestampPrefixes;

    ContainerLineUnwrapper(TimestampParser timestampParser) {
        this.timestampParser = timestampParser;
    }

    void unwrap(LogEntryBuilder entryBuilder) {
        char first = CharScanner.at(entryBuilder.message, 0);
        if (first >= 'a' && first <= 'z') {
            unwrapCompose(entryBuilder);
        } else if (entryBuilder.message.startsWith("[pod/")) {
            unwrapKubectl(entryBuilder);
        }
        if (CharScanner.at(entryBuilder.message, ISO_DATE_CHARS) == 'T' && !unwrapCri(entryBuilder)) {
            unwrapTimestamp(entryBuilder);
        }
    }

    /** Strips the Docker Compose prefix from {@code web-1 | line}. */
    private void unwrapCompose(LogEntryBuilder entryBuilder) {
        String line = entryBuilder.message;
        int nameEnd = 0;
        while (CharScanner.isAlphanumeric(CharScanner.at(line, nameEnd))
                || "-_.@".indexOf(CharScanner.at(line, nameEnd)) >= 0) {
            nameEnd++;
        }
        int bar = CharScanner.blanksEnd(line, nameEnd);
        if (bar == nameEnd
                || nameEnd > NAME_CHARS_MAX
                || CharScanner.at(line, bar) != '|'
                || CharScanner.at(line, bar + 1) > ' ') {
            return;
        }
        int replicaNumberStart = nameEnd;
        while (CharScanner.isDigit(line.charAt(replicaNumberStart - 1))) {
            replicaNumberStart--;
        }
        boolean hasReplica = replicaNumberStart < nameEnd && !CharScanner.isLetter(line.charAt(replicaNumberStart - 1));
        // A word before a bar is a container name only with further evidence: a replica number, earlier prefixes or
        // padding. A level, as in "info | text", never is.
        if ((hasReplica || hasNamePrefixes || bar - nameEnd > 1)
                && LogEntryLevel.ofWord(line, 0, nameEnd) == LogEntryLevel.UNKNOWN) {
            hasNamePrefixes = true;
            // Swarm writes service.1.task@node.
            int dot = line.indexOf('@', 0, nameEnd) < 0 ? -1 : line.indexOf('.', 0, nameEnd);
            String service = line.substring(0, dot > 0 ? dot : hasReplica ? replicaNumberStart - 1 : nameEnd);
            stripContainerName("compose", service, line.substring(0, nameEnd), bar + 2, entryBuilder);
        }
    }

    /** Strips the kubectl prefix from {@code [pod/web-5d/nginx] line}. */
    private static void unwrapKubectl(LogEntryBuilder entryBuilder) {
        String line = entryBuilder.message;
        int close = CharScanner.wordEnd(line, 0) - 1;
        if (line.charAt(close) == ']' && close <= NAME_CHARS_MAX) {
            String service = line.substring(line.lastIndexOf('/', close) + 1, close);
            stripContainerName("kubectl", service, line.substring("[pod/".length(), close), close + 2, entryBuilder);
        }
    }

    private static void stripContainerName(
            String format, String service, String container, int end, LogEntryBuilder entryBuilder) {
        entryBuilder.container = container;
        entryBuilder.field("service", service);
        entryBuilder.field("container", container);
        stripPrefix(format, end, entryBuilder);
    }

    private static void stripPrefix(String format, int end, LogEntryBuilder entryBuilder) {
        entryBuilder.setWrapperFormat(format);
        entryBuilder.message = entryBuilder.message.substring(Math.min(entryBuilder.message.length(), end));
    }

    /**
     * Strips the CRI prefix from {@code 2026-03-01T10:00:00.123456789Z stdout F line}, and returns whether there was
     * one.
     */
    private boolean unwrapCri(LogEntryBuilder entryBuilder) {
        String line = entryBuilder.message;
        int blank = line.indexOf(' ');
        boolean isCri = blank > 0 && (line.startsWith("stdout ", blank + 1) || line.startsWith("stderr ", blank + 1));
        // The tag follows the eight characters of " stdout " or " stderr ". F marks a full line and P a partial one.
        char tag = isCri ? CharScanner.at(line, blank + 8) : 0;
        if ((tag != 'F' && tag != 'P')
                || CharScanner.at(line, blank + 9) > ' '
                || timestampParser.scan(line, 0) != blank) {
            return false;
        }
        entryBuilder.time(timestampParser.resolveEpochNanos(), timestampParser.hasYearAndOffset());
        entryBuilder.field("stream", line.substring(blank + 1, blank + 7));
        entryBuilder.isPartial = tag == 'P';
        stripPrefix("cri", blank + 10, entryBuilder);
        return true;
    }

    /**
     * Strips the prefix added by --timestamps. A program can write the same format itself, so it counts as a prefix
     * only once a second header or a stack frame follows it.
     */
    private void unwrapTimestamp(LogEntryBuilder entryBuilder) {
        String line = entryBuilder.message;
        char zone = CharScanner.at(line, TIMESTAMP_CHARS);
        int end = TIMESTAMP_CHARS + (zone == 'Z' ? 1 : "+00:00".length());
        if ("Z+-".indexOf(zone) < 0 || CharScanner.wordEnd(line, 0) != end) {
            return;
        }
        int start = end + 1;
        hasTimestampPrefixes = hasTimestampPrefixes
                || entryBuilder.isWrapped
                || line.startsWith("\t", start)
                || line.startsWith("    ", start)
                || line.startsWith("Traceback (", start)
                || (start < line.length()
                        && LogPrefixLearner.hasTimeOfDayNearStart(
                                line.substring(start, Math.min(line.length(), start + TIME_SEARCH_CHARS_MAX))));
        if (hasTimestampPrefixes && timestampParser.scan(line.substring(0, end), 0) == end) {
            entryBuilder.time(timestampParser.resolveEpochNanos(), /* isExact= */ true);
            stripPrefix("docker", start, entryBuilder);
        }
    }
}
