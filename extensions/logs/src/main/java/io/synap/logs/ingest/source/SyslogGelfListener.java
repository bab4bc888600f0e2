package io.synap.logs.ingest.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.logs.ingest.shipper.GelfDecoder;
import io.synap.logs.parse.LogLineReader;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.parse.SyslogMessage;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogSourceDefinition;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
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
    /** The rsyslog escapes for tab, line feed and carriage return. "ticket #0123" is none of them. */
    private static final Pattern ESCAPED = Pattern.compile("(?<! )#(01[125])|#(01[125])(?!\\d)");

    private final LogSourceHeapBudget memory;
    private final UncommittedLineBuffer outbox;
    private final boolean isGelf;
    private final GelfChunkAssembler datagrams;

    // Confined to one thread at a time.
    private LogSourceTransport.@Nullable Port tcp;
    private LogSourceTransport.@Nullable Port udp;
    private long lostDatagrams;

    SyslogGelfListener(
            LogSourceDefinition source,
            String host,
            LogSourceTransport network,
            LogSourceHeapBudget memory,
            UncommittedLineBuffer outbox)
            throws IOException {
        this.memory = memory;
        this.outbox = outbox;
        this.isGelf = source.type().equals(LogSourceType.GELF.text());
        this.datagrams = new GelfChunkAssembler(memory, problem -> outbox.count(problem, 1));
        try {
            tcp = source.protocol().equals("udp") ? null : network.listenTcp(host, source.port(), this::connection);
            udp = source.protocol().equals("tcp") ? null : network.listenUdp(host, source.port(), this::datagram);
        } catch (IOException failed) {
            close();
            throw failed;
        }
    }

    private void connection(InputStream in) {
        MessageFramer.read(
                in,
                isGelf ? MessageFramer.Framing.GELF : MessageFramer.Framing.SYSLOG,
                memory,
                (bytes, length, cut) -> {
                    outbox.count(IngestProblem.CUT, cut && !isGelf ? 1 : 0);
                    put(bytes, length);
                });
    }

    /** A connection keeps its message while it waits for the buffer, so a decompressed one counts as unfinished. */
    private void put(byte[] bytes, int length) {
        int[] acquired = {0};
        LongConsumer heap = size -> {
            int shared = (int) Math.max(0, size - MessageFramer.OWN_BYTES);
            if (!memory.unfinished.tryAcquire(shared)) {
                throw new SynapException(ErrorCode.OVERLOADED);
            }
            acquired[0] += shared;
        };
        try {
            decode(bytes, length, () -> GelfDecoder.decode(Arrays.copyOf(bytes, length), heap), outbox::put);
        } finally {
            memory.unfinished.release(acquired[0]);
        }
    }

    private void datagram(InetAddress sender, byte[] datagram) {
        byte[] message = isGelf ? datagrams.receive(sender, datagram, System.nanoTime()) : datagram;
        if (message != null) {
            decode(message, message.length, () -> GelfDecoder.decode(message), outbox::offer);
        }
    }

    private void decode(byte[] bytes, int length, Supplier<RawLogLine> gelf, Consumer<RawLogLine> to) {
        int end = length;
        while (end > 0 && (bytes[end - 1] == '\n' || bytes[end - 1] == '\r' || bytes[end - 1] == 0)) {
            end--;
        }
        if (end == 0) {
            return;
        }
        try {
            to.accept(isGelf ? gelf.get() : syslog(LogLineReader.text(bytes, 0, end, UTF_8)));
        } catch (SynapException malformed) {
            outbox.count(IngestProblem.REJECTED, 1);
        }
    }

    static RawLogLine syslog(String raw) {
        String text = !raw.contains("#01")
                ? raw
                : ESCAPED.matcher(raw)
                        .replaceAll(found -> Character.toString(
                                Integer.parseInt(found.group().substring(1), 8)));
        SyslogMessage header = SyslogMessage.parse(text);
        String stream = header == null ? "" : header.host() + " " + header.app();
        return new RawLogLine(text, stream, 0, Map.of(), text.indexOf('\n') >= 0);
    }

    @Override
    public long step() {
        datagrams.expire(System.nanoTime());
        long lost = udp == null ? 0 : udp.lost();
        outbox.count(IngestProblem.DROPPED, lost - lostDatagrams);
        lostDatagrams = lost;
        return outbox.deliver();
    }

    @Override
    public LogSourceStatus status() {
        long refused = tcp == null ? 0 : tcp.lost();
        return refused == 0 || !outbox.status().equals(LogSourceStatus.RUNNING)
                ? outbox.status()
                : LogSourceStatus.running(
                        "it has refused " + refused + " connections, because the limit of connections was reached");
    }

    @Override
    public void close() {
        outbox.close(() -> {
            Stream.of(tcp, udp).filter(Objects::nonNull).forEach(LogSourceTransport.Port::close);
            datagrams.expire(System.nanoTime() + GelfChunkAssembler.COMPLETE_NANOS);
        });
    }
}
