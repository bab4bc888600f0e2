package io.synap.logs.ingest.source;

import io.synap.logs.ingest.shipper.GelfDecoder;
import io.synap.logs.parse.LogLineReader;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.parse.SyslogMessage;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogSourceDefinition;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.Plural;
import io.synap.protocol.text.TextEncoding;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Receives syslog or GELF on a port. Its receivers run on the threads of the {@link LogSourceTransport}. */
final class SyslogGelfListener implements LogSourceReader {
    /** Matches rsyslog's octal escapes for tab, line feed and carriage return, but not text such as "ticket #0123". */
    private static final Pattern ESCAPED = Pattern.compile("(?<! )#(01[125])|#(01[125])(?!\\d)");

    private final LogSourceHeapBudget heapBudget;
    private final UncommittedLineBuffer lineBuffer;
    private final boolean isGelf;
    private final TextEncoding encoding;
    private final GelfChunkAssembler chunkAssembler;

    // Confined to one thread at a time.
    private LogSourceTransport.@Nullable Port tcp;
    private LogSourceTransport.@Nullable Port udp;
    private long lostDatagrams;

    SyslogGelfListener(
            LogSourceDefinition source,
            String host,
            LogSourceTransport transport,
            LogSourceHeapBudget heapBudget,
            UncommittedLineBuffer lineBuffer)
            throws IOException {
        this.heapBudget = heapBudget;
        this.lineBuffer = lineBuffer;
        this.isGelf = source.type().equals(LogSourceType.GELF.text());
        this.encoding = source.textEncoding();
        this.chunkAssembler = new GelfChunkAssembler(heapBudget, problem -> lineBuffer.count(problem, 1));
        try {
            tcp = source.protocol().equals("udp") ? null : transport.listenTcp(host, source.port(), this::onConnection);
            udp = source.protocol().equals("tcp") ? null : transport.listenUdp(host, source.port(), this::onDatagram);
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    private void onConnection(InputStream in) {
        // Only the first part of a long message has the header that names its stream.
        RawLogLine[] firstPart = {RawLogLine.of("")};
        MessageFramer.read(
                in,
                isGelf ? MessageFramer.Framing.GELF : MessageFramer.Framing.SYSLOG,
                encoding.charset(),
                heapBudget,
                (bytes, length, isRest, isTruncated) -> {
                    lineBuffer.count(IngestProblem.CUT, isTruncated && !isGelf ? 1 : 0);
                    bufferTcpMessage(bytes, length, line -> {
                        firstPart[0] = isRest ? firstPart[0] : line.withText("");
                        lineBuffer.put(isRest ? firstPart[0].rest(line.text()) : line);
                    });
                });
    }

    /**
     * Buffers a message. A connection holds its message while blocked on the buffer, so decompressed bytes are charged
     * to the partial-message budget.
     */
    private void bufferTcpMessage(byte[] bytes, int length, Consumer<RawLogLine> consumer) {
        int[] acquired = {0};
        LongConsumer reserveHeap = size -> {
            int sharedBytes = (int) Math.max(0, size - MessageFramer.INITIAL_BUFFER_BYTES);
            if (!heapBudget.partialMessageBytes.tryAcquire(sharedBytes)) {
                throw new SynapException(ErrorCode.OVERLOADED);
            }
            acquired[0] += sharedBytes;
        };
        try {
            decode(bytes, length, () -> GelfDecoder.decode(Arrays.copyOf(bytes, length), reserveHeap), consumer);
        } finally {
            heapBudget.partialMessageBytes.release(acquired[0]);
        }
    }

    private void onDatagram(InetAddress sender, byte[] datagram) {
        byte[] message = isGelf ? chunkAssembler.receive(sender, datagram, System.nanoTime()) : datagram;
        if (message != null) {
            decode(message, message.length, () -> GelfDecoder.decode(message), lineBuffer::offer);
        }
    }

    private void decode(byte[] bytes, int length, Supplier<RawLogLine> gelfDecoder, Consumer<RawLogLine> consumer) {
        int end = length;
        while (end > 0 && (bytes[end - 1] == '\n' || bytes[end - 1] == '\r' || bytes[end - 1] == 0)) {
            end--;
        }
        if (end == 0) {
            return;
        }
        try {
            consumer.accept(isGelf ? gelfDecoder.get() : toSyslogLine(textOf(bytes, end)));
        } catch (SynapException e) {
            lineBuffer.count(IngestProblem.REJECTED, 1);
        }
    }

    private String textOf(byte[] message, int length) {
        return LogLineReader.cleaned(new String(message, 0, length, encoding.charset()));
    }

    static RawLogLine toSyslogLine(String raw) {
        String text = !raw.contains("#01")
                ? raw
                : ESCAPED.matcher(raw)
                        .replaceAll(match -> Character.toString(
                                Integer.parseInt(match.group().substring(1), 8)));
        SyslogMessage header = SyslogMessage.parse(text);
        String stream = header == null ? "" : header.host() + " " + header.app();
        return new RawLogLine(text, stream, 0, Map.of(), text.indexOf('\n') >= 0);
    }

    @Override
    public long step() {
        chunkAssembler.expire(System.nanoTime());
        long lost = udp == null ? 0 : udp.droppedCount();
        lineBuffer.count(IngestProblem.DROPPED, lost - lostDatagrams);
        lostDatagrams = lost;
        return lineBuffer.flush();
    }

    @Override
    public LogSourceStatus status() {
        long refused = tcp == null ? 0 : tcp.droppedCount();
        return refused == 0 || !lineBuffer.status().equals(LogSourceStatus.RUNNING)
                ? lineBuffer.status()
                : LogSourceStatus.running("it has refused " + Plural.of(refused, "connection")
                        + ", because the limit of connections was reached");
    }

    @Override
    public void close() {
        lineBuffer.close(() -> {
            Stream.of(tcp, udp).filter(Objects::nonNull).forEach(LogSourceTransport.Port::close);
            chunkAssembler.expire(System.nanoTime() + GelfChunkAssembler.ASSEMBLY_TIMEOUT_NANOS);
        });
    }
}
