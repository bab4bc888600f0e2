package io.synap.console;

import io.synap.logs.ingest.upload.UploadedLogText;
import io.synap.logs.parse.DateOrderProbe;
import io.synap.logs.parse.EntryTimeInheritance;
import io.synap.logs.parse.LogFileReader;
import io.synap.logs.parse.LogFormatDefinition;
import io.synap.logs.parse.LogFormats;
import io.synap.logs.parse.LogLineBatcher;
import io.synap.logs.parse.LogStreamParser;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.parse.RawLogLine;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.teavm.jso.JSExport;
import org.teavm.jso.JSObject;

/** Parses the start of a file as an upload does. {@code parser.d.ts} has the types for JavaScript. */
public final class Preview {
    private static final int NANOS_PER_MILLI = 1_000_000;
    private static final List<LogFormatDefinition> OWN_FORMATS = new ArrayList<>();

    /** Receives the entries, and then one call of {@link #end} or {@link #fail}. */
    public interface Receiver extends JSObject {
        /** @param timeMillis 0 if the entry has no time */
        void entry(String body, String message, double timeMillis, String level, String format, int lines);

        /** Completes the last entry. */
        void origin(String logger, String thread, String traceId, String spanId);

        /** Adds a field to the last entry. */
        void field(String name, String value);

        /** @param isWhole false if a limit was reached */
        void end(boolean isWhole, int cutLines, int untimedEntries, int invalidLines);

        /** The server would refuse the file. */
        void fail(String reason);
    }

    private final LogFormats formats = LogFormats.of(OWN_FORMATS);
    private final LogStreamParser parser = new LogStreamParser("", formats);
    private final LogLineBatcher batcher = new LogLineBatcher(formats, this::parseBatch);
    private final EntryTimeInheritance times = new EntryTimeInheritance(0);
    private final List<RawLogLine> lines = new ArrayList<>();
    private final long nowMillis;
    private final Receiver receiver;
    private int cutLines;
    private int untimedEntries;
    private int invalidLines;

    private Preview(long nowMillis, Receiver receiver) {
        this.nowMillis = nowMillis;
        this.receiver = receiver;
    }

    /** Adds a format of the project for later calls of {@link #parse}. The arrays have names and values in turn. */
    @JSExport
    public static void addFormat(
            String name, String pattern, String[] fields, String timeLayout, String entryStart, String[] levels) {
        OWN_FORMATS.add(new LogFormatDefinition(name, pattern, pairs(fields), timeLayout, entryStart, pairs(levels)));
    }

    private static Map<String, String> pairs(String[] items) {
        Map<String, String> pairs = new LinkedHashMap<>();
        for (int i = 0; i < items.length; i += 2) {
            pairs.put(items[i], items[i + 1]);
        }
        return pairs;
    }

    /** @param file all of it, or more than {@code bytesMax} */
    @JSExport
    public static void parse(
            byte[] file,
            TranscodingStream.Transcoder transcoder,
            int bytesMax,
            int linesMax,
            Substitutes.Zone zone,
            double nowMillis,
            Receiver receiver) {
        Substitutes.zone = zone;
        new Preview((long) nowMillis, receiver).run(file, transcoder, bytesMax, linesMax);
    }

    private void run(byte[] file, TranscodingStream.Transcoder transcoder, int bytesMax, int linesMax) {
        try (UploadedLogText text = new UploadedLogText(new ByteArrayInputStream(file), bytesMax)) {
            boolean isWhole = read(text.lines(in -> new TranscodingStream(in, transcoder)), linesMax);
            parseLines();
            receiver.end(isWhole, cutLines, untimedEntries, invalidLines);
        } catch (SynapException e) {
            parseLines();
            if (e.code() == ErrorCode.BODY_TOO_LARGE) {
                receiver.end(false, cutLines, untimedEntries, invalidLines);
            } else {
                receiver.fail(String.valueOf(e.getMessage()));
            }
        } catch (IOException e) {
            parseLines();
            receiver.fail("the compressed file is damaged or incomplete");
        }
    }

    private boolean read(LogFileReader reader, int linesMax) throws IOException {
        int wholeLines = 0;
        for (RawLogLine line = reader.nextLine(); line != null; line = reader.nextLine()) {
            if (!line.isRest() && wholeLines++ == linesMax) {
                return false;
            }
            lines.add(line);
            cutLines = (int) reader.cutLines();
            invalidLines = (int) reader.invalidLines();
        }
        return true;
    }

    /** Like the server, it first searches for the order of day and month, and ends the batches at the same lines. */
    private void parseLines() {
        DateOrderProbe dateOrder = new DateOrderProbe(nowMillis);
        for (int i = 0; i < lines.size() && dateOrder.needsMoreLines(); i++) {
            dateOrder.add(lines.get(i).text());
        }
        for (int i = 0; i < lines.size(); i++) {
            batcher.add(i == 0 ? dateOrder.firstLine(lines.get(i).text()) : lines.get(i));
        }
        parseBatch(batcher.takePending());
    }

    private void parseBatch(List<RawLogLine> batch) {
        ZoneId replacedBySubstitutes = ZoneOffset.UTC;
        parser.continueFileAt(times.lastNanos());
        List<ParsedLogEntry> entries = parser.parse(batch, replacedBySubstitutes, nowMillis);
        times.startBatch(entries);
        for (ParsedLogEntry each : entries) {
            untimedEntries += each.timeNanos() == 0 && !each.continuation() ? 1 : 0;
            long millis = times.apply(each).timeNanos() / NANOS_PER_MILLI;
            receiver.entry(
                    each.body(), each.message(), (double) millis, each.level().text(), each.format(), each.lines());
            receiver.origin(each.logger(), each.thread(), each.traceId(), each.spanId());
            each.fields().forEach((name, value) -> receiver.field(name, value));
        }
    }
}
