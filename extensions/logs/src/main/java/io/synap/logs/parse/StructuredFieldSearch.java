package io.synap.logs.parse;

import java.util.Map;

/**
 * Guesses the time, level, message and HTTP request of a JSON or logfmt line whose field names are not well known. The
 * last word of a field's name gives its role, and its value must fit that role. Each candidate has a rank, and the
 * highest rank wins. Confined to one thread.
 */
final class StructuredFieldSearch {
    /** Added to the rank of a field whose name has the wanted role. It outweighs the nesting depth. */
    private static final int NAME_MATCH_BONUS = 2;

    private static final int ROLE_TIME = 0;
    private static final int ROLE_LEVEL = 1;

    /** The role of names such as "type" or "category", whose value may be a level. */
    private static final int ROLE_KIND = 2;

    private static final int ROLE_MESSAGE = 3;

    /** The role of names such as "text" or "body", whose value may be the message. */
    private static final int ROLE_TEXT = 4;

    private static final int ROLE_STATUS = 5;
    private static final int ROLE_PATH = 6;

    /** The role of a word that only qualifies the preceding word, like "local" in time_local. */
    private static final int ROLE_SUFFIX = 7;

    /** The name words of each role. The comma-separated groups are in the order of the role constants above. */
    private static final KeywordSet WORDS = new KeywordSet(
            "time timestamp ts date datetime eventtime logtime stamp epoch when created generated logged occurred t dt"
                    + " start msec, level lvl lv severity sev loglevel levelname priority prio pri, type kind l s class"
                    + " category, message msg, text txt m raw content line summary body log desc detail details, status"
                    + " code response, path uri url, name label local utc iso ms millis us micros ns nano nanos unix at"
                    + " str string value seconds");

    private static final int VALUE_CHARS_MAX = 48;

    private final TimestampParser timestampParser;
    private long nanos;
    private int timeRank;
    private LogEntryLevel level = LogEntryLevel.UNKNOWN;
    private int levelRank;
    private String message = "";
    private int messageRank;

    /**
     * The first value that starts with an HTTP method: the method alone or, if it contains a space, a whole request
     * line.
     */
    private String request = "";

    private String path = "";
    private String status = "";

    private StructuredFieldSearch(TimestampParser timestampParser) {
        this.timestampParser = timestampParser;
    }

    /** Fills in the builder's missing properties, and returns whether a message was found. */
    static boolean complete(LogEntryBuilder entryBuilder, TimestampParser timestampParser, boolean needsMessage) {
        StructuredFieldSearch search = new StructuredFieldSearch(timestampParser);
        for (Map.Entry<String, String> each : entryBuilder.fields().entrySet()) {
            search.considerField(each.getKey(), each.getValue(), entryBuilder.timeNanos == 0);
        }
        entryBuilder.time(search.nanos, /* isExact= */ false);
        boolean isRequest = !search.status.isEmpty() && !(search.request.isEmpty() && search.path.isEmpty());
        if (entryBuilder.level == LogEntryLevel.UNKNOWN) {
            entryBuilder.level(isRequest ? HttpRequestFields.level(search.status) : LogEntryLevel.UNKNOWN);
            // An explicit level overrides the one derived from the HTTP status. The builder ignores UNKNOWN.
            entryBuilder.level(search.level);
        }
        if (needsMessage
                && isRequest
                && (search.request.contains(" ") || !search.path.isEmpty())
                && search.message.isEmpty()) {
            String request = search.request.contains(" ") ? search.request : search.request + " " + search.path;
            HttpRequestFields.addRequestLine(request, 0, request.length(), entryBuilder);
            entryBuilder.field("status", search.status);
            search.message = HttpRequestFields.message(entryBuilder);
        }
        if (needsMessage && !search.message.isEmpty()) {
            entryBuilder.message = CharScanner.firstLine(search.message.stripLeading());
            return true;
        }
        return false;
    }

    private void considerField(String key, String value, boolean needsTime) {
        int role = role(key, key.length());
        // A top-level field outranks a nested one.
        int rank = key.indexOf('.') < 0 ? 2 : 1;
        if (value.length() <= VALUE_CHARS_MAX) {
            int rankAsTime = role == ROLE_TIME ? rank + NAME_MATCH_BONUS : rank;
            // A field with another name is tried only if its value is long enough for a date with a time.
            if (needsTime
                    && rankAsTime > timeRank
                    && (role == ROLE_TIME || (value.length() > 14 && value.indexOf(':') > 0))) {
                long parsedNanos = timestampParser.parse(value);
                // Reject a date without a time of day.
                boolean isTime = parsedNanos != 0 && (value.indexOf(':') > 0 || value.indexOf('-') < 0);
                nanos = isTime ? parsedNanos : nanos;
                timeRank = isTime ? rankAsTime : timeRank;
            }
            considerLevel(role, value, role == ROLE_LEVEL ? rank + NAME_MATCH_BONUS : rank);
        }
        // Syslog severities have a standard scale, so a number is accepted here.
        if (role == ROLE_LEVEL && levelRank == 0 && key.contains("syslog")) {
            level = LogEntryLevel.of(value);
        }
        // The suffix matches both "description" and "Description".
        int rankAsMessage = role == ROLE_MESSAGE
                ? rank + NAME_MATCH_BONUS
                : role == ROLE_TEXT || key.endsWith("escription") ? rank : 0;
        // Unless its name says "message", the value needs several words. An array of objects never qualifies.
        if (rankAsMessage > messageRank && (role == ROLE_MESSAGE || value.contains(" ")) && !value.startsWith("[{")) {
            message = value;
            messageRank = rankAsMessage;
        } else if (role == ROLE_STATUS && value.length() == 3 && CharScanner.digitsEnd(value, 0) == 3) {
            status = status.isEmpty() || key.equals("status") ? value : status;
        } else if (role == ROLE_PATH && path.isEmpty()) {
            path = value;
        } else if (request.isEmpty() && HttpRequestFields.startsWithMethod(value)) {
            request = value;
        }
    }

    /** Considers a field as the level. Numeric levels are ignored, because each program has its own scale. */
    private void considerLevel(int role, String value, int rank) {
        boolean isUpper = CharScanner.isUpper(CharScanner.at(value, Math.max(0, value.length() - 1)));
        boolean nameAllowsLevel = role == ROLE_KIND || role == ROLE_STATUS || role == ROLE_TEXT;
        // Outside a level field, a word needs a fitting field name or upper case. An abbreviation such as "W" needs
        // both upper case and a name like "type".
        boolean mayBeLevel = value.length() > 2 ? nameAllowsLevel || isUpper : role == ROLE_KIND && isUpper;
        LogEntryLevel parsedLevel = role == ROLE_LEVEL
                ? LogEntryLevel.ofAnyWord(value, value.lastIndexOf('_') + 1, value.length())
                : mayBeLevel && !LogHeaderSearch.AMBIGUOUS_LEVEL_WORDS.contains(value, 0, value.length())
                        ? LogEntryLevel.ofWord(value, 0, value.length())
                        : LogEntryLevel.UNKNOWN;
        if (parsedLevel != LogEntryLevel.UNKNOWN && rank > levelRank) {
            level = parsedLevel;
            levelRank = rank;
        }
    }

    /** Returns the role of the last snake-case or camel-case word before this index; -1 if it has none. */
    private static int role(String key, int before) {
        int end = before;
        while (end > 0 && !CharScanner.isLetter(key.charAt(end - 1))) {
            end--;
        }
        boolean isUpper = end > 0 && CharScanner.isUpper(key.charAt(end - 1));
        int start = end;
        while (start > 0
                && CharScanner.isLetter(key.charAt(start - 1))
                && CharScanner.isUpper(key.charAt(start - 1)) == isUpper) {
            start--;
        }
        start -= start > 0 && CharScanner.isUpper(key.charAt(start - 1)) ? 1 : 0;
        int role = WORDS.group(key, start, end);
        // A qualifier that is the whole name, such as "utc" or "millis", denotes a time.
        return role != ROLE_SUFFIX ? role : start == 0 ? ROLE_TIME : role(key, start);
    }
}
