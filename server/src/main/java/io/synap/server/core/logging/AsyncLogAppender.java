package io.synap.server.core.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Passes lines to an output on a separate thread, so that a full pipe or a slow collector never blocks an event loop.
 * At most 8192 lines wait; further ones are dropped and counted, and those below WARN earlier. Thread-safe.
 *
 * <p>The asynchronous appender of Logback does not count what it drops, and has no batches.
 */
final class AsyncLogAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
    private static final int LINES_MAX = 8192;
    private static final int DETAILS_MAX = LINES_MAX / 5 * 4;
    private static final int BATCH_MAX = 512;
    private static final long STOP_MILLIS_MAX = 3000;

    /** Wakes the thread up when the queue stops. */
    private static final ILoggingEvent END = new LoggingEvent();

    private final BlockingQueue<ILoggingEvent> waiting = new ArrayBlockingQueue<>(LINES_MAX);
    private final CountDownLatch stopping = new CountDownLatch(1);
    private final ServerLogOutput output;
    private final ServerLogCounters counts;
    private final Thread writer = Thread.ofPlatform().name("synap-log").daemon().unstarted(this::run);

    AsyncLogAppender(LoggerContext context, String name, ServerLogOutput output, ServerLogCounters counts) {
        this.output = output;
        this.counts = counts;
        setContext(context);
        setName(name);
    }

    @Override
    public void start() {
        super.start();
        writer.start();
    }

    @Override
    protected void append(ILoggingEvent line) {
        boolean isDetail = !line.getLevel().isGreaterOrEqual(Level.WARN);
        if (isDetail && waiting.size() >= DETAILS_MAX) {
            counts.add(0, 1);
            return;
        }
        RequestLoggingContext.capture(line, ((LoggerContext) getContext()).getMDCAdapter());
        if (!waiting.offer(line)) {
            counts.add(0, 1);
        }
    }

    /** Writes the waiting lines, for a limited time. */
    @Override
    public void stop() {
        if (!isStarted()) {
            return;
        }
        super.stop();
        stopping.countDown();
        // In a full queue there is no space for it, and no need: the thread is awake.
        var _ = waiting.offer(END);
        try {
            writer.join(STOP_MILLIS_MAX);
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        List<ILoggingEvent> lines = new ArrayList<>(BATCH_MAX);
        try {
            while (stopping.getCount() > 0 || !waiting.isEmpty()) {
                lines.add(waiting.take());
                if (output.lingerMillis() > 0 && waiting.size() < BATCH_MAX - 1) {
                    var _ = stopping.await(output.lingerMillis(), TimeUnit.MILLISECONDS);
                }
                waiting.drainTo(lines, BATCH_MAX - 1);
                lines.remove(END);
                write(lines);
                lines.clear();
            }
        } catch (InterruptedException ended) {
            addError("the log was interrupted", ended);
        } finally {
            output.close();
        }
    }

    private void write(List<ILoggingEvent> lines) throws InterruptedException {
        int written = 0;
        try {
            written = output.write(lines, stopping);
        } catch (RuntimeException wrong) {
            addError("lines could not be written", wrong);
        }
        counts.add(written, lines.size() - written);
    }
}
