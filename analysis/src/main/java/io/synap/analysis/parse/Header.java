package io.synap.analysis.parse;

import java.util.ArrayList;
import java.util.List;

/**
 * What the lines of a source have before their message: time, level, host, thread, logger. It is learned from the first lines.
 * Immutable, thread-safe.
 *
 * @param separator stands between the columns; a blank for any run of blanks
 * @param columns how many the header has
 * @param closing the last character of the last one, if that is a tag or a dash; else a blank
 * @param hasTime whether only lines with a time of day have it; the others, such as a banner, are all message
 */
public record Header(char separator, int columns, char closing, boolean hasTime) {
    /** How many lines are needed to learn a header well. */
    public static final int SAMPLE_LINES = 500;

    private static final int COLUMNS_MAX = 12;
    private static final int FIELDS_MAX = 8;
    private static final double MOST = 0.95;
    private static final double MOST_FOR_TAGS = 0.75;
    private static final double MOST_FOR_TIMES = 0.75;
    /** A time that stands further from the start of a line is part of the message. */
    private static final int TIME_INDEX_MAX = 128;
    /** The name before the closing character can contain so many blanks. */
    private static final int TAG_BLANKS_MAX = 3;

    private static final Cell DASH = new Cell(Column.PUNCTUATION, "-");

    private record Cell(Column kind, String text) {}

    private Header(char separator, int columns, char closing) {
        this(separator, columns, closing, false);
    }

    /** @param sample lines that are not blank */
    public static Header learn(List<String> sample) {
        List<String> withTime = sample.stream().filter(Header::showsTime).toList();
        boolean hasTime = withTime.size() > sample.size() * MOST_FOR_TIMES;
        Header header = ofAll(hasTime ? withTime : sample);
        return new Header(header.separator, header.columns, header.closing, hasTime);
    }

    /** Whether hours, minutes and seconds stand near the start. */
    private static boolean showsTime(String line) {
        int end = Math.min(line.length() - 3, TIME_INDEX_MAX);
        for (int i = 1; i < end; i++) {
            if (line.charAt(i) == ':'
                    && Character.isDigit(line.charAt(i - 1))
                    && Character.isDigit(line.charAt(i + 1))
                    && (line.charAt(i + 2) == ':' || line.charAt(i + 3) == ':')) {
                return true;
            }
        }
        return false;
    }

    private static Header ofAll(List<String> sample) {
        for (char separator : new char[] {'|', '\t'}) {
            int[] counts = sample.stream()
                    .mapToInt(line -> separators(line, separator))
                    .sorted()
                    .toArray();
            int fields = counts.length == 0 ? 0 : counts[counts.length * 3 / 100];
            if (fields >= 2) {
                return new Header(separator, Math.min(fields, FIELDS_MAX), ' ');
            }
        }
        return ofColumns(sample.stream().map(Header::cells).toList());
    }

    /** How many stand before the last field that can be the message. That is not empty, and not the JSON that zap appends. */
    private static int separators(String line, char separator) {
        int count = (int) line.chars().filter(each -> each == separator).count();
        String last = line.substring(line.lastIndexOf(separator) + 1).strip();
        return last.isEmpty() || last.startsWith("{") ? count - 1 : count;
    }

    private static List<Cell> cells(String line) {
        List<Cell> cells = new ArrayList<>();
        for (int start = Column.start(line, 0); start < line.length() && cells.size() <= COLUMNS_MAX; ) {
            int end = Column.end(line, start);
            cells.add(new Cell(Column.of(line, start, end), line.substring(start, end)));
            start = Column.start(line, end);
        }
        return cells;
    }

    /** The header ends with the last column that is almost never a word. A few words, such as a host, can stand before it. */
    private static Header ofColumns(List<List<Cell>> rows) {
        Header header = new Header(' ', 0, ' ');
        double most = rows.size() * MOST;
        int wordsMax = 3;
        boolean tagged = false;
        for (int index = 0; index < COLUMNS_MAX && index - header.columns <= wordsMax; index++) {
            List<Cell> cells = column(rows, index);
            // A message has at least one column. That of an access log starts with the request in quotes.
            if (cells.isEmpty() || cells.size() < most || startsQuote(cells)) {
                break;
            }
            boolean isTag = !tagged && count(cells, Column.TAG) >= rows.size() * MOST_FOR_TAGS;
            boolean accepted = tagged
                    ? count(cells, Column.PUNCTUATION) >= most
                    : isTag || cells.size() - count(cells, Column.WORD) >= most;
            // The most frequent message can have a number or a colon after its first words.
            boolean isInMessage = index > header.columns && wordsMax == 1 && count(cells, Column.NUMBER) >= most;
            if (accepted && !isInMessage && !(isTag && index > header.columns + 1 && isConstant(cells))) {
                header = new Header(' ', index + 1, isTag ? ':' : isDash(cells) ? '-' : ' ');
                tagged |= isTag;
                wordsMax = tagged ? 0 : count(cells, Column.LEVEL) >= most ? 1 : wordsMax;
            }
        }
        return tagged || header.closing == '-' ? header : header.untilDash(rows);
    }

    /** The same with the columns before a dash, if almost all lines have one soon after this header. */
    private Header untilDash(List<List<Cell>> rows) {
        long dashes = rows.stream()
                .filter(row ->
                        row.stream().skip(columns).limit(TAG_BLANKS_MAX + 1).anyMatch(DASH::equals))
                .count();
        return columns > 0 && dashes >= rows.size() * MOST ? new Header(' ', columns + 1, '-') : this;
    }

    private static boolean startsQuote(List<Cell> cells) {
        return cells.stream().filter(cell -> cell.text().lastIndexOf('"') == 0).count() >= cells.size() * MOST;
    }

    private static boolean isDash(List<Cell> cells) {
        return cells.stream().filter(DASH::equals).count() >= cells.size() * MOST;
    }

    private static List<Cell> column(List<List<Cell>> rows, int index) {
        return rows.stream()
                .filter(row -> row.size() > index)
                .map(row -> row.get(index))
                .toList();
    }

    private static long count(List<Cell> cells, Column kind) {
        return cells.stream().filter(cell -> cell.kind() == kind).count();
    }

    private static boolean isConstant(List<Cell> cells) {
        Cell middle = cells.get(cells.size() / 2);
        return cells.stream().filter(middle::equals).count() >= cells.size() * MOST;
    }

    /** Where the message of a line starts. A line with too few columns is all message. */
    public int messageStart(String line) {
        if (hasTime && !showsTime(line)) {
            return 0;
        }
        int next = 0;
        if (separator != ' ') {
            for (int i = 0; i < columns && (i == 0 || next > 0); i++) {
                next = line.indexOf(separator, next) + 1;
            }
            return next;
        }
        for (int i = closing == ' ' ? 0 : 1; i < columns; i++) {
            int start = Column.start(line, next);
            if (start == line.length()) {
                return 0;
            }
            next = Column.end(line, start);
        }
        return closing == ' ' ? next : afterClosing(line, next);
    }

    private int afterClosing(String line, int from) {
        int next = from;
        for (int i = 0; i <= TAG_BLANKS_MAX && next < line.length(); i++) {
            next = Column.end(line, Column.start(line, next));
            if (line.charAt(next - 1) == closing) {
                return next;
            }
        }
        return from;
    }
}
