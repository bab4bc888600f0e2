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
 * Writes log lines on a separate thread, so that a full pipe or a slow collector never blocks an event loop. The queue
 * holds 8192 lines; further lines are dropped and counted. Lines below WARN are dropped once it is 80 % full.
 * Thread-safe.
 *
 * <p>Logback's own asynchronous appender neither counts dropped lines nor writes batches.
 */
final class AsyncLogAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
    private static final int LINES_MAX = 8192;
    private static final int DISCARD_THRESHOLD = LINES_MAX / 5 * 4;
    private static final int BATCH_MAX = 512;
    private static final long STOP_MILLIS_MAX = 3000;

    /** Wakes the thread up when the queue stops. */
    private static final ILoggingEvent END = new LoggingEvent();

    private final BlockingQueue<ILoggingEvent> queue = new ArrayBlockingQueue<>(LINES_MAX);
    private final CountDownLatch stopping = new CountDownLatch(1);
    private final ServerLogOutput output;
    private final ServerLogCounters counters;
    private final Thread writer = Thread.ofPlatform().name("synap-log").daemon().unstarted(this::run);

    AsyncLogAppender(LoggerContext context, String name, ServerLogOutput output, ServerLogCounters counters) {
        this.output = output;
        this.counters = counters;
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
        boolean isBelowWarn = !line.getLevel().isGreaterOrEqual(Level.WARN);
        if (isBelowWarn && queue.size() >= DISCARD_THRESHOLD) {
            counters.add(0, 1);
            return;
        }
        RequestLoggingContext.capture(line, ((LoggerContext) getContext()).getMDCAdapter());
        if (!queue.offer(line)) {
            counters.add(0, 1);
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
        // If the queue is full, the marker is not needed, because the writer thread is awake.
        var _ = queue.offer(END);
        try {
            writer.join(STOP_MILLIS_MAX);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        List<ILoggingEvent> lines = new ArrayList<>(BATCH_MAX);
        try {
            while (stopping.getCount() > 0 || !queue.isEmpty()) {
                lines.add(queue.take());
                if (output.lingerMillis() > 0 && queue.size() < BATCH_MAX - 1) {
                    var _ = stopping.await(output.lingerMillis(), TimeUnit.MILLISECONDS);
                }
                queue.drainTo(lines, BATCH_MAX - 1);
                lines.remove(END);
                write(lines);
                lines.clear();
            }
        } catch (InterruptedException e) {
            addError("the log was interrupted", e);
        } finally {
            output.close();
        }
    }

    private void write(List<ILoggingEvent> lines) throws InterruptedException {
        int written = 0;
        try {
            written = output.write(lines, stopping);
        } catch (RuntimeException e) {
            addError("lines could not be written", e);
        }
        counters.add(written, lines.size() - written);
    }
}
