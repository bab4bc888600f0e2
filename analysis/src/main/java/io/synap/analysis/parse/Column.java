package io.synap.analysis.parse;

/** The kinds of columns that a line has between its blanks. */
enum Column {
    LEVEL,
    /** Digits, a date or a time. */
    NUMBER,
    BRACKETED,
    /** Ends in a colon, as the name of a program or a logger does. */
    TAG,
    PUNCTUATION,
    /** Anything else; messages consist of such columns. */
    WORD;

    /** Brackets that are further apart are not one column. */
    private static final int BRACKETED_CHARS_MAX = 256;

    /** The start of the column at or after this index; the length of the line if there is none. */
    static int start(String line, int index) {
        int next = index;
        while (next < line.length() && line.charAt(next) <= ' ') {
            next++;
        }
        return next;
    }

    /** The end of the column that starts here. Brackets can contain blanks, and Python's LEVEL:logger: is two columns. */
    static int end(String line, int start) {
        int next = afterBrackets(line, start);
        while (next < line.length() && line.charAt(next) > ' ') {
            if (line.charAt(next++) == ':' && (isLevelBeforeName(line, start, next) || followsLevel(line, start))) {
                break;
            }
        }
        return next;
    }

    private static boolean isLevelBeforeName(String line, int start, int afterColon) {
        return start == 0 && afterColon > 4 && Words.LEVELS.contains(line, 0, afterColon - 1);
    }

    private static boolean followsLevel(String line, int start) {
        return start > 0 && line.charAt(start - 1) == ':';
    }

    private static int afterBrackets(String line, int start) {
        char open = start < line.length() ? line.charAt(start) : ' ';
        int kind = "[(<".indexOf(open);
        if (kind < 0) {
            return start;
        }
        char close = "])>".charAt(kind);
        int depth = 0;
        for (int i = start; i < Math.min(line.length(), start + BRACKETED_CHARS_MAX); i++) {
            char each = line.charAt(i);
            depth += each == open ? 1 : each == close ? -1 : 0;
            if (depth == 0) {
                return i;
            }
        }
        return start;
    }

    static Column of(String line, int start, int end) {
        char last = line.charAt(end - 1);
        boolean beforeName = last == ':' && end < line.length() && line.charAt(end) > ' ';
        if (Words.LEVELS.contains(line, start, beforeName || last == ',' ? end - 1 : end)) {
            return LEVEL;
        }
        int digits = 0;
        int letters = 0;
        boolean isTime = true;
        for (int i = start; i < end; i++) {
            char each = line.charAt(i);
            digits += each >= '0' && each <= '9' ? 1 : 0;
            letters += Character.isLetter(each) ? 1 : 0;
            isTime &= (each >= '+' && each <= ':') || each == 'T' || each == 'Z' || (i == start && each != '[');
        }
        if ((isTime && digits > letters) || Words.DATES.contains(line, start, last == ',' ? end - 1 : end)) {
            return NUMBER;
        }
        if (last == ']' || (afterBrackets(line, start) == end - 1 && end - start > 1)) {
            return BRACKETED;
        }
        return last == ':' && end - start > 1 ? TAG : digits + letters == 0 ? PUNCTUATION : WORD;
    }
}
