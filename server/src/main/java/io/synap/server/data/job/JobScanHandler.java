package io.synap.server.data.job;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueMessageState;
import io.synap.extension.command.JobRunFields;
import io.synap.extension.job.BuiltInJobType;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.IntegerArguments;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Handles {@code jobs.scan_runs}, which reads a bounded part of a type's queue. Confined to one event loop. */
final class JobScanHandler {
    private static final int LIMIT_DEFAULT = 100;

    /** The number of jobs that one request examines while it holds the shard's lock. */
    private static final int EXAMINED_MAX = 2000;

    /** The parts of a queue, in the order of a scan. */
    private enum Part {
        OUTCOMES,
        DEAD_LETTERS,
        MESSAGES
    }

    /** @param position the engine's cursor in the part; 0 for its start */
    private record Cursor(Part part, long position) {
        private static final Pattern FORMAT = Pattern.compile("(OUTCOMES|DEAD_LETTERS|MESSAGES)-(\\d{1,18})");

        static Cursor parse(String text) {
            Matcher matcher = FORMAT.matcher(text);
            if (!matcher.matches()) {
                throw new SynapException(ErrorCode.INVALID_CURSOR);
            }
            return new Cursor(Part.valueOf(matcher.group(1)), Long.parseLong(matcher.group(2)));
        }

        String text() {
            return part + "-" + position;
        }
    }

    private record Filter(
            @Nullable JobStatus status, @Nullable String correlationId) {
        boolean matches(long block) {
            return (status == null || status == JobRunReader.status(block))
                    && (correlationId == null || correlationId.equals(JobRunReader.correlationId(block)));
        }

        Cursor start() {
            return new Cursor(status == null || status.hasEnded() ? Part.OUTCOMES : Part.MESSAGES, 0);
        }

        /** The start of the next part that can have a match; null if there is none. */
        @Nullable
        Cursor after(Part part) {
            return switch (part) {
                case OUTCOMES -> status == null || status == JobStatus.DEAD ? new Cursor(Part.DEAD_LETTERS, 0) : null;
                case DEAD_LETTERS -> status == null ? new Cursor(Part.MESSAGES, 0) : null;
                case MESSAGES -> null;
            };
        }
    }

    /** @param nextCursor null on the last page */
    private record Page(
            List<JobRun> runs, int limit, @Nullable String nextCursor) {}

    private final JobCommandContext context;

    JobScanHandler(JobCommandContext context) {
        this.context = context;
    }

    void scan(CommandCall call) {
        withPage(call, page -> {
            ResultEncoder out = call.out().beginObject();
            writeRuns(out.name(JobRunDescriptors.ITEMS.name()).beginArray(), page);
            out.endArray().name(JobRunDescriptors.NEXT_CURSOR.name()).any(page.nextCursor());
            out.endObject();
        });
    }

    void scanAsRestList(CommandCall call) {
        withPage(call, page -> {
            ResultEncoder out = ListPagination.begin(call);
            writeRuns(out, page);
            ListPagination.end(out, page.limit(), page.nextCursor());
        });
    }

    private void withPage(CommandCall call, Consumer<Page> respond) {
        String type = context.readAuthorizedType(call);
        RequestParameters arguments = call.arguments();
        String status = arguments.textOrNull(JobRunFields.STATUS);
        Filter filter = new Filter(
                status == null ? null : JobStatus.parse(status), arguments.textOrNull(JobRunFields.CORRELATION_ID));
        String cursor = arguments.textOrNull(CommonCommandFields.CURSOR);
        Cursor start = cursor == null ? filter.start() : Cursor.parse(cursor);
        int limit = (int) IntegerArguments.inRange(arguments, JobRunDescriptors.LIMIT, LIMIT_DEFAULT);

        context.runWithLockedShard(context.queues.shardOf(type), () -> {
            Queue queue = context.findQueue(type);
            // A built-in type has no queue before its first job.
            Page page = queue == null && BuiltInJobType.find(type).isPresent()
                    ? new Page(List.of(), limit, null)
                    : read(type, context.gate.requireReady(type, queue), filter, start, limit);
            respond.accept(page);
        });
    }

    private void writeRuns(ResultEncoder out, Page page) {
        for (JobRun run : page.runs()) {
            context.writer.write(out.beginObject(), run);
            out.endObject();
        }
    }

    private Page read(String type, Queue queue, Filter filter, Cursor start, int limit) {
        List<JobRun> runs = new ArrayList<>();
        OperationResultSink sink = block -> {
            if (filter.matches(block)) {
                runs.add(JobRunReader.readWithReason(context.access, type, queue, block));
            }
        };
        Cursor cursor = start;
        int examined = 0;
        while (cursor != null && runs.size() < limit && examined < EXAMINED_MAX) {
            int count = Math.min(limit - runs.size(), EXAMINED_MAX - examined);
            long position = scanPart(queue, filter, cursor, count, sink);
            // The end of a part does not count, so a page of a small queue has all its jobs.
            examined += position == 0 ? 0 : count;
            cursor = position == 0 ? filter.after(cursor.part()) : new Cursor(cursor.part(), position);
        }
        return new Page(runs, limit, cursor == null ? null : cursor.text());
    }

    private static long scanPart(Queue queue, Filter filter, Cursor from, int count, OperationResultSink sink) {
        return switch (from.part()) {
            case OUTCOMES -> queue.scanOutcomesBackward(from.position(), count, sink);
            case DEAD_LETTERS -> queue.scanDeadLettersBackward(from.position(), count, sink);
            // Running jobs are usually the oldest of a long queue.
            case MESSAGES ->
                filter.status() == JobStatus.RUNNING
                        ? queue.scanMessages(QueueMessageState.LEASED, from.position(), count, sink)
                        : queue.scanMessagesBackward(from.position(), count, sink);
        };
    }
}
