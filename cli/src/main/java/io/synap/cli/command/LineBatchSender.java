package io.synap.cli.command;

import io.synap.cli.output.ProgressBar;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Caller;
import io.synap.protocol.error.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes the lines of an input to the server in batches, and stops at the first line that is invalid or refused. All
 * lines before it are written, and no later batch is sent. Confined to one run.
 *
 * <p>One batch is in flight while the next one is parsed. A refused batch is sent again in halves, which finds the line
 * that caused the refusal.
 *
 * @param <T> a parsed line
 */
public final class LineBatchSender<T> {
    /** The default of the server's {@code limits.command_batch_max}. */
    public static final long LINES_DEFAULT = 1000;

    /** A quarter of the default of the server's {@code websocket.message_bytes_max}. A longer line is sent alone. */
    private static final int BATCH_BYTES_MAX = 1 << 20;

    private record Line<T>(long number, int bytes, T parsed) {}

    private record Batch<T>(List<Line<T>> lines, CompletionStage<?> reply) {}

    private final String participle;
    private final long linesMax;
    private final Function<List<T>, CompletionStage<?>> writer;
    private final ProgressBar progress;
    private final List<Line<T>> unsent = new ArrayList<>();
    private long unsentBytes;
    private @Nullable Batch<T> inFlight;

    /**
     * @param participle what happens to a line, such as {@code published}
     * @param writer sends one batch; it must be atomic or idempotent
     */
    public LineBatchSender(
            String participle, long linesMax, Function<List<T>, CompletionStage<?>> writer, ProgressBar progress) {
        this.participle = participle;
        this.linesMax = linesMax;
        this.writer = writer;
        this.progress = progress;
    }

    /**
     * Writes all lines that are not blank.
     *
     * @param parser gets a line and its number, which it must name in its {@link IllegalArgumentException}
     */
    public void sendAll(InputLineReader input, BiFunction<byte[], Long, T> parser) {
        for (Optional<Line<T>> line = read(input, parser); line.isPresent(); line = read(input, parser)) {
            if (unsentBytes + line.get().bytes() > BATCH_BYTES_MAX) {
                sendUnsent();
            }
            unsent.add(line.get());
            unsentBytes += line.get().bytes();
            if (!input.isReady()) {
                // The lines of a slow producer, and their errors, must not wait for its next line.
                flush();
            } else if (unsent.size() == linesMax) {
                sendUnsent();
            }
        }
        flush();
    }

    private Optional<Line<T>> read(InputLineReader input, BiFunction<byte[], Long, T> parser) {
        try {
            return input.next()
                    .map(line -> new Line<>(input.lineNumber(), line.length, parser.apply(line, input.lineNumber())));
        } catch (IllegalArgumentException e) {
            flush();
            throw new IllegalArgumentException(e.getMessage() + writtenLinesNote("it"), e);
        }
    }

    private void flush() {
        sendUnsent();
        awaitInFlight();
    }

    private void sendUnsent() {
        if (!unsent.isEmpty()) {
            awaitInFlight();
            inFlight = send(List.copyOf(unsent));
            unsent.clear();
            unsentBytes = 0;
        }
    }

    private Batch<T> send(List<Line<T>> lines) {
        return new Batch<>(lines, writer.apply(lines.stream().map(Line::parsed).toList()));
    }

    private void awaitInFlight() {
        if (inFlight != null) {
            await(inFlight);
            inFlight = null;
        }
    }

    private void await(Batch<T> batch) {
        List<Line<T>> lines = batch.lines();
        try {
            Caller.await(batch.reply());
            progress.advance(lines.size());
        } catch (SynapClientException e) {
            if (lines.size() == 1 || !canBeCausedByALine(e)) {
                throw failure(lines, e);
            }
            await(send(lines.subList(0, lines.size() / 2)));
            await(send(lines.subList(lines.size() / 2, lines.size())));
        }
    }

    private static boolean canBeCausedByALine(SynapClientException failure) {
        return (failure.kind() == ErrorCode.Kind.INVALID || failure.kind() == ErrorCode.Kind.REJECTED)
                && !failure.is(ErrorCode.UNAUTHENTICATED)
                && !failure.is(ErrorCode.WRONG_CREDENTIALS);
    }

    private FailedLinesException failure(List<Line<T>> lines, SynapClientException cause) {
        long first = lines.getFirst().number();
        return new FailedLinesException(
                lines.size() == 1
                        ? "line " + first + ": " + cause.detail() + writtenLinesNote("it")
                        : "lines " + first + " to " + lines.getLast().number() + ": " + cause.detail()
                                + writtenLinesNote("them"),
                cause);
    }

    private String writtenLinesNote(String pronoun) {
        return progress.done() == 0 ? "" : "; the lines before " + pronoun + " were " + participle;
    }
}
