package io.synap.logs.export;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.node.TextNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.parse.SwarByteSearch;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Writes rows as RFC 4180 describes, in UTF-8. Confined to one thread.
 *
 * <p>An apostrophe keeps a spreadsheet from taking a text as a formula. It is needed at the start of a cell, and wherever a
 * spreadsheet starts a cell if it expects the other delimiter: it then ignores the quotation marks.
 */
final class CsvRowWriter implements ExportRowWriter {
    /** @param cuts whether cells end where Excel's do, which puts the rest of a longer one into further rows */
    record Dialect(char delimiter, boolean hasBom, boolean cuts) {}

    private static final int EXCEL_CHARS_MAX = 32_767;
    private static final String CUT = " [cut]";
    private static final int BUFFER_BYTES = 32 << 10;
    private static final long EIGHT_LETTERS = 0x6161616161616161L;
    private static final String FORMULA_SIGNS = "=+-@\uFF1D\uFF0B\uFF0D\uFF20";
    private static final Pattern NUMBER = Pattern.compile("[+-]\\d++(\\.\\d++)?([eE][+-]?\\d++)?");

    private final OutputStream out;
    private final List<ExportTableSchema.Column> columns;
    private final Dialect dialect;
    private final char otherDelimiter;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private final StringWriter jsonText = new StringWriter();
    private final JsonGenerator json;
    private final SerializerProvider serializers = SnakeCaseJson.MAPPER.getSerializerProviderInstance();
    private int size;
    private long lastMinute = Long.MIN_VALUE;
    private byte[] lastMinuteText = {};

    CsvRowWriter(OutputStream out, List<ExportTableSchema.Column> columns, Dialect dialect) throws IOException {
        this.out = out;
        json = SnakeCaseJson.MAPPER.createGenerator(jsonText).setRootValueSeparator(null);
        this.columns = columns;
        this.dialect = dialect;
        otherDelimiter = dialect.delimiter() == ',' ? ';' : ',';
        put(dialect.hasBom() ? "\uFEFF" : "");
        for (int i = 0; i < columns.size(); i++) {
            text(columns.get(i).header());
            endCell(i);
        }
    }

    @Override
    public void add(ExportRow row) throws IOException {
        for (int i = 0; i < columns.size(); i++) {
            JsonNode value = columns.get(i).of(row);
            if (columns.size() == 1
                    && !value.isContainerNode()
                    && value.asText("").isEmpty()) {
                // Readers skip an empty line.
                put("\"\"");
            }
            cell(value, columns.get(i).isTime());
            endCell(i);
        }
    }

    @Override
    public void end(long rows, long missing) throws IOException {
        send();
    }

    /** The quotation mark is never closed, so a strict reader refuses the file. */
    @Override
    public void fail(String reason) throws IOException {
        put("\"" + reason.replace('"', '\''));
        send();
    }

    private void endCell(int column) throws IOException {
        if (column + 1 < columns.size()) {
            put(dialect.delimiter());
        } else {
            put('\r');
            put('\n');
        }
    }

    private void put(char ascii) throws IOException {
        if (size == buffer.length) {
            send();
        }
        buffer[size++] = (byte) ascii;
    }

    private void put(String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        put(bytes, 0, bytes.length);
    }

    private void put(byte[] bytes, int from, int to) throws IOException {
        if (to - from > buffer.length - size) {
            send();
            out.write(bytes, from, to - from);
        } else {
            System.arraycopy(bytes, from, buffer, size, to - from);
            size += to - from;
        }
    }

    private void send() throws IOException {
        out.write(buffer, 0, size);
        size = 0;
    }

    private void cell(JsonNode value, boolean isTime) throws IOException {
        if (value instanceof TextNode text) {
            text(text.textValue());
        } else if (value.isContainerNode()) {
            value.serialize(json, serializers);
            json.flush();
            text(jsonText.toString());
            jsonText.getBuffer().setLength(0);
        } else if (value.isFloatingPointNumber() && Double.isFinite(value.doubleValue())) {
            // Where a semicolon separates cells, a comma separates decimals, and 1.5 is read as the first of May.
            String number =
                    BigDecimal.valueOf(value.doubleValue()).stripTrailingZeros().toPlainString();
            put(dialect.delimiter() == ';' ? number.replace('.', ',') : number);
        } else if (isTime && value.isNumber()) {
            time(value.longValue());
        } else if (!value.isNull()) {
            put(value.asText());
        }
    }

    /** A formatter takes longer than all other cells of a row, so it runs once for each minute. */
    private void time(long millis) throws IOException {
        long minute = Math.floorDiv(millis, 60_000);
        if (minute != lastMinute) {
            lastMinute = minute;
            lastMinuteText = Instant.ofEpochSecond(minute * 60)
                    .toString()
                    .replace(":00Z", ":")
                    .getBytes(StandardCharsets.UTF_8);
        }
        put(lastMinuteText, 0, lastMinuteText.length);
        int rest = Math.floorMod(millis, 60_000);
        byte[] seconds = {
            digit(rest / 10_000), digit(rest / 1000), '.', digit(rest / 100), digit(rest / 10), digit(rest), 'Z'
        };
        put(seconds, 0, seconds.length);
    }

    private static byte digit(int last) {
        return (byte) ('0' + last % 10);
    }

    /** One pass tells what a text needs. Most need nothing, or only quotation marks. */
    private void text(String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        boolean needsQuotes = false;
        boolean canChange = (dialect.cuts() && text.length() > EXCEL_CHARS_MAX) || formulaAt(text, 0, false) >= 0;
        for (int i = 0; i < bytes.length; i += Long.BYTES) {
            long eight = eightAt(bytes, i);
            needsQuotes |= SwarByteSearch.has(eight, '"') || SwarByteSearch.has(eight, dialect.delimiter());
            canChange |= SwarByteSearch.hasBelow(eight, ' ') || SwarByteSearch.has(eight, otherDelimiter);
        }
        if (canChange) {
            String guarded = guarded(text);
            bytes = guarded.getBytes(StandardCharsets.UTF_8);
            needsQuotes |= (otherDelimiter + "\n\r\t").chars().anyMatch(each -> guarded.indexOf(each) >= 0);
        }
        if (needsQuotes) {
            quoted(bytes);
        } else {
            put(bytes, 0, bytes.length);
        }
    }

    /** The last group overlaps the one before it, or is filled with letters. */
    private static long eightAt(byte[] bytes, int index) {
        if (bytes.length >= Long.BYTES) {
            return SwarByteSearch.at(bytes, Math.min(index, bytes.length - Long.BYTES));
        }
        long eight = EIGHT_LETTERS;
        for (byte each : bytes) {
            eight = (eight << Byte.SIZE) | (each & 0xff);
        }
        return eight;
    }

    private void quoted(byte[] bytes) throws IOException {
        put('"');
        int from = 0;
        for (int i = 0; i < bytes.length; i++) {
            if (bytes[i] == '"') {
                // The mark ends this part and starts the next, which doubles it.
                put(bytes, from, i + 1);
                from = i;
            }
        }
        put(bytes, from, bytes.length);
        put('"');
    }

    private String guarded(String given) {
        // Some readers end the file at a zero.
        String text = given.replace('\0', '\uFFFD');
        if (text.startsWith("\t") || text.startsWith("\r") || formulaAt(text, 0, false) >= 0) {
            text = "'" + text;
        }
        text = guardedAfter(guardedAfter(guardedAfter(text, otherDelimiter), '\n'), '\r');
        return dialect.cuts() && text.length() > EXCEL_CHARS_MAX
                ? TextTruncation.truncate(text, EXCEL_CHARS_MAX - CUT.length()) + CUT
                : text;
    }

    private String guardedAfter(String text, char separator) {
        int next = text.indexOf(separator);
        if (next < 0) {
            return text;
        }
        StringBuilder guarded = new StringBuilder(0);
        int copied = 0;
        while (next >= 0) {
            int sign = formulaAt(text, next + 1, true);
            if (sign >= 0) {
                guarded.append(text, copied, sign).append('\'');
                copied = sign;
            }
            next = text.indexOf(separator, signsStart(text, next + 1));
        }
        return copied == 0 ? text : guarded.append(text, copied, text.length()).toString();
    }

    /**
     * The index of the sign with which a formula starts in a cell from this index on; -1 if it has none.
     *
     * @param isPart whether the cell is a part of the text, up to the next other delimiter
     */
    private int formulaAt(String text, int from, boolean isPart) {
        int sign = signsStart(text, from);
        if (sign == text.length() || FORMULA_SIGNS.indexOf(text.charAt(sign)) < 0) {
            return -1;
        }
        Matcher number = NUMBER.matcher(text).region(sign, text.length());
        boolean isNumber = number.lookingAt()
                && (number.end() == text.length() || (isPart && text.charAt(number.end()) == otherDelimiter));
        return isNumber ? -1 : sign;
    }

    /** The index after the blanks, invisible characters and quotation marks that a spreadsheet can skip. */
    private static int signsStart(String text, int from) {
        int next = from;
        while (next < text.length() && isSkipped(text.charAt(next))) {
            next++;
        }
        return next;
    }

    private static boolean isSkipped(char each) {
        return each <= ' '
                || each == '"'
                || (each >= 0x7f && (Character.isSpaceChar(each) || Character.isIdentifierIgnorable(each)));
    }
}
