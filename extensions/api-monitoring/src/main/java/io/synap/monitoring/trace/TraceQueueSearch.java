package io.synap.monitoring.trace;

import io.synap.client.SynapClient;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.DeadLetterFilter;
import io.synap.client.queue.DeadLetterPage;
import io.synap.client.queue.MessagePage;
import io.synap.client.queue.QueuePage;
import io.synap.client.queue.StoredMessage;
import io.synap.protocol.command.Permission;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Lists the queues and schedules a full scan of each one that the caller may read, because message headers are not
 * indexed. Confined to one thread.
 */
final class TraceQueueSearch implements TraceSearchState.Scan {
    private static final int TRACE_ID_START = 3;
    private static final int TRACE_ID_END = 35;
    private static final int PAGE_SIZE = 256;

    private final BlockingQueues<String> queues;
    private final TraceSearchState searchState;
    private final Set<String> ids;
    private final Deque<TraceSearchState.Scan> scans;
    private Optional<String> cursor = Optional.empty();

    TraceQueueSearch(
            SynapClient client, TraceSearchState searchState, Set<String> ids, Deque<TraceSearchState.Scan> scans) {
        this.queues = client.queues().blocking();
        this.searchState = searchState;
        this.ids = ids;
        this.scans = scans;
    }

    @Override
    public boolean readNextPage() {
        QueuePage page = queues.list(PAGE_SIZE, cursor);
        for (String queue : page.names()) {
            if (searchState.caller.hasQueuePermission(Permission.READ, queue)) {
                scans.add(new QueueScan(queue, /* scansDeadLetters= */ false));
                scans.add(new QueueScan(queue, /* scansDeadLetters= */ true));
            }
        }
        cursor = page.cursor();
        return cursor.isPresent();
    }

    private final class QueueScan implements TraceSearchState.Scan {
        private final String queue;
        private final boolean scansDeadLetters;
        private Optional<String> messageCursor = Optional.empty();

        QueueScan(String queue, boolean scansDeadLetters) {
            this.queue = queue;
            this.scansDeadLetters = scansDeadLetters;
        }

        @Override
        public boolean readNextPage() {
            if (scansDeadLetters) {
                DeadLetterPage page =
                        queues.deadLetters().list(queue, DeadLetterFilter.all(), PAGE_SIZE, messageCursor);
                return processPage(page.letters(), page.cursor());
            }
            MessagePage page = queues.messages(queue, PAGE_SIZE, messageCursor);
            return processPage(page.messages(), page.cursor());
        }

        private boolean processPage(List<StoredMessage> messages, Optional<String> nextCursor) {
            for (StoredMessage message : messages) {
                String correlation = header(message, "correlationid");
                String traceparent = header(message, "traceparent");
                // A W3C traceparent has the form version-traceid-parentid-flags.
                if (ids.contains(correlation)
                        || (traceparent.length() > TRACE_ID_END
                                && ids.contains(traceparent.substring(TRACE_ID_START, TRACE_ID_END)))) {
                    searchState.add(node(message).correlation(correlation).inSpan(traceparent));
                }
            }
            messageCursor = nextCursor;
            return messageCursor.isPresent();
        }

        private TraceTreeNode node(StoredMessage message) {
            String id = queue + ":" + message.messageId();
            TraceTreeNode node = new TraceTreeNode(
                            TraceTreeNode.Kind.MESSAGE,
                            id,
                            id,
                            message.publishedAt().toEpochMilli(),
                            queue)
                    .status(message.state().name().toLowerCase(Locale.ROOT), scansDeadLetters)
                    .text("message_id", Long.toString(message.messageId()))
                    .text("error", message.lastError().orElse(""))
                    .childOf("job", header(message, "jobid"))
                    .causedBy(header(message, "causationid"));
            node.json.put("queue", queue).put("attempts", message.deliveriesTotal());
            return node;
        }
    }

    /**
     * Looks up a header in any spelling, such as {@code correlation_id}, {@code correlationId} or
     * {@code X-Correlation-Id}.
     */
    private static String header(StoredMessage message, String normalizedName) {
        for (Map.Entry<String, String> entry : message.headers().entrySet()) {
            String name = entry.getKey().replace("-", "").replace("_", "");
            if (name.equalsIgnoreCase(normalizedName) || name.equalsIgnoreCase("x" + normalizedName)) {
                return entry.getValue();
            }
        }
        return "";
    }
}
