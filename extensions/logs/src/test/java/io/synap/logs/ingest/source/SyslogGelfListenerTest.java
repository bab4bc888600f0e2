package io.synap.logs.ingest.source;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.logs.store.LogSourceDefinition;
import io.synap.protocol.error.SynapException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests syslog and GELF ingestion from the received bytes to the commit. */
class SyslogGelfListenerTest {
    private static final InetAddress SENDER = InetAddress.ofLiteral("192.0.2.1");

    private final LogSourceHeapBudget heapBudget = new LogSourceHeapBudget();
    private final FakeLogSourceSink project = new FakeLogSourceSink();
    private final UncommittedLineBuffer lineBuffer =
            new UncommittedLineBuffer(project, heapBudget, new LogAnalysisCounters());
    private final List<IngestProblem> problems = new ArrayList<>();
    private final GelfChunkAssembler chunkAssembler = new GelfChunkAssembler(heapBudget, problems::add);

    private List<String> frames(String text, int bytesEachRead) {
        InputStream in = new ByteArrayInputStream(text.getBytes(UTF_8)) {
            @Override
            public synchronized int read(byte[] into, int offset, int length) {
                return super.read(into, offset, Math.min(length, bytesEachRead));
            }
        };
        List<String> messages = new ArrayList<>();
        MessageFramer.read(
                in,
                MessageFramer.Framing.SYSLOG,
                UTF_8,
                heapBudget,
                (bytes, length, isRest, cut) -> messages.add((isRest ? "+" : "")
                        + (length > 100 ? length + " bytes" : new String(bytes, 0, length, UTF_8))
                        + (cut ? " cut" : "")));
        return messages;
    }

    private static byte[] chunk(long id, int number, int count, String text) {
        return ByteBuffer.allocate(12 + text.length())
                .putShort((short) 0x1e0f)
                .putLong(id)
                .put((byte) number)
                .put((byte) count)
                .put(text.getBytes(UTF_8))
                .array();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 1000})
    void delimitedAndLengthPrefixedSyslogMessagesCanBeMixedOnOneConnection(int bytesEachRead) {
        assertThat(frames("<1>a\n6 <2>b\nc<3>d\0" + "404 not found\n12345678901 <4>e\n<5>last", bytesEachRead))
                .containsExactly("<1>a", "<2>b\nc", "<3>d", "404 not found", "12345678901 <4>e", "<5>last");
    }

    @Test
    void bufferFlushIntervalGrowsWhileIdleAndResetsWhenALogLineArrives() {
        long idleMillis = 0;
        for (int i = 0; i < 1_000; i++) {
            idleMillis = lineBuffer.flush();
        }
        lineBuffer.offer(SyslogGelfListener.toSyslogLine("<1>a"));

        assertThat(List.of(idleMillis, lineBuffer.flush(), lineBuffer.flush())).containsExactly(200L, 40L, 41L);
    }

    @Test
    void longMessageIsSplitIntoPartsWithoutAffectingTheNextMessage() {
        String large = "<1>" + "x".repeat(99_997);

        assertThat(frames(large + "\n100000 " + large + "<2>a\n9 <3>b", 5000))
                .containsExactly("65536 bytes", "+34464 bytes", "65536 bytes", "+34464 bytes", "<2>a", "<3>b cut");
        assertThat(heapBudget.partialMessageBytes.drainPermits())
                .isEqualTo(LogSourceHeapBudget.PARTIAL_MESSAGE_BYTES_MAX);
        assertThat(frames("<1>" + "ü".repeat(2050) + "\n<2>a", 1000)).containsExactly("4095 bytes", "+üüüü", "<2>a");
    }

    @Test
    void rsyslogOctalEscapesAreDecodedAndLineIsLabeledWithHostAndProgram() {
        RawLogLine line = SyslogGelfListener.toSyslogLine(
                "<11>Jan  5 10:00:00 web1 shop[7]: order #0123 failed#012#011at Shop.buy");

        assertThat(line.text()).endsWith("order #0123 failed\n\tat Shop.buy");
        assertThat(line.stream()).isEqualTo("web1 shop");
    }

    @Test
    void outOfOrderGelfChunksAreReassembledPerSender() {
        assertThat(chunkAssembler.receive(SENDER, chunk(1, 1, 2, "b"), 0)).isNull();
        assertThat(chunkAssembler.receive(SENDER, chunk(1, 1, 2, "b"), 0)).isNull();
        assertThat(chunkAssembler.receive(InetAddress.ofLiteral("192.0.2.2"), chunk(1, 0, 2, "x"), 0))
                .isNull();
        assertThat(chunkAssembler.receive(SENDER, chunk(1, 2, 2, "c"), 0)).isNull();
        assertThat(chunkAssembler.receive(SENDER, chunk(1, 0, 2, "a"), 0))
                .asString(UTF_8)
                .isEqualTo("ab");

        chunkAssembler.expire(GelfChunkAssembler.ASSEMBLY_TIMEOUT_NANOS);

        assertThat(problems).containsExactly(IngestProblem.REJECTED, IngestProblem.DROPPED);
        assertThat(heapBudget.partialMessageBytes.availablePermits())
                .isEqualTo(LogSourceHeapBudget.PARTIAL_MESSAGE_BYTES_MAX);
    }

    @Test
    void largeCompressedGelfOverTcpIsRejectedOnlyWhenHeapBudgetIsExhausted() throws IOException {
        FakeLogSourceNetwork network = new FakeLogSourceNetwork();
        LogSourceDefinition source =
                new LogSourceDefinition("p", "s", "", "gelf", "tcp", 1, "", "", "", "", Map.of(), 0, false, 0, 0, null);
        String text = "a long line, ".repeat(317);
        ByteArrayOutputStream sent = new ByteArrayOutputStream();
        for (String each : List.of(text, "short")) {
            try (DeflaterOutputStream out = new DeflaterOutputStream(sent)) {
                out.write(("{\"short_message\":\"" + each + "\"}").getBytes(UTF_8));
            }
            sent.write(0);
        }
        assertThat(sent.toString(UTF_8).split("\0", -1))
                .as("no NUL within a message")
                .hasSize(3);
        SyslogGelfListener listener = new SyslogGelfListener(source, "", network, heapBudget, lineBuffer);

        network.connections.accept(new ByteArrayInputStream(sent.toByteArray()));
        assertThat(heapBudget.partialMessageBytes.drainPermits())
                .isEqualTo(LogSourceHeapBudget.PARTIAL_MESSAGE_BYTES_MAX);
        network.connections.accept(new ByteArrayInputStream(sent.toByteArray()));
        listener.close();

        assertThat(project.texts).containsExactly(text, "short", "short");
        assertThat(project.problems).isEqualTo(Map.of(IngestProblem.REJECTED, 1L));
        assertThat(heapBudget.partialMessageBytes.availablePermits()).isZero();
    }

    @Test
    void incompleteChunkedMessagesAreEvictedForNewerMessages() {
        for (int id = 0; id < 10_000; id++) {
            assertThat(chunkAssembler.receive(SENDER, chunk(id, 0, 2, "a"), 0)).isNull();
        }

        assertThat(problems).hasSizeGreaterThan(5000).containsOnly(IngestProblem.DROPPED);
        assertThat(chunkAssembler.receive(SENDER, chunk(9999, 1, 2, "b"), 0))
                .asString(UTF_8)
                .isEqualTo("ab");
    }

    @ParameterizedTest
    @EnumSource(names = {"BEFORE_STORING", "AFTER_STORING"})
    void linesAreStoredExactlyOnceWhenAFailedFlushIsRetried(FakeLogSourceSink.Failure failure) {
        lineBuffer.put(RawLogLine.of("one"));
        lineBuffer.flush();
        lineBuffer.put(RawLogLine.of("two"));
        project.next = failure;
        assertThatThrownBy(lineBuffer::flush).isInstanceOf(SynapException.class);
        lineBuffer.put(RawLogLine.of("three"));

        lineBuffer.flush();

        assertThat(project.texts).containsExactly("one", "two", "three");
    }

    @Test
    void fullBufferDropsUdpMessagesAndBlocksTcpSendersUntilClose() throws InterruptedException {
        project.backlogFull = true;
        RawLogLine large = RawLogLine.of("x".repeat(1 << 20));
        for (int i = 0; i < 10; i++) {
            lineBuffer.offer(large);
        }
        Thread sender = Thread.ofPlatform().start(() -> lineBuffer.put(RawLogLine.of("waits")));
        lineBuffer.flush();
        assertThat(sender.join(Duration.ofMillis(20))).isFalse();
        assertThat(project.texts).isEmpty();

        lineBuffer.close(() -> assertThatCode(sender::join).doesNotThrowAnyException());

        assertThat(project.texts).hasSize(9).endsWith("waits");
        assertThat(project.problems).isEqualTo(Map.of(IngestProblem.DROPPED, 2L));
    }
}
