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

/** Lists the queues, and adds a scan for each one that the caller may read. Queues have no index of headers. Confined to one thread. */
final class TraceQueueSearch implements TraceSearchState.Scan {
    private static final int PAGE = 256;

    private final BlockingQueues<String> queues;
    private final TraceSearchState chain;
    private final Set<String> ids;
    private final Deque<TraceSearchState.Scan> scans;
    private Optional<String> cursor = Optional.empty();

    TraceQueueSearch(SynapClient client, TraceSearchState chain, Set<String> ids, Deque<TraceSearchState.Scan> scans) {
        this.queues = client.queues().blocking();
        this.chain = chain;
        this.ids = ids;
        this.scans = scans;
    }

    @Override
    public boolean next() {
        QueuePage page = queues.list(PAGE, cursor);
        for (String queue : page.names()) {
            if (chain.caller.mayQueue(Permission.READ, queue)) {
                scans.add(new OfQueue(queue, false));
                scans.add(new OfQueue(queue, true));
            }
        }
        cursor = page.cursor();
        return cursor.isPresent();
    }

    private final class OfQueue implements TraceSearchState.Scan {
        private final String queue;
        private final boolean dead;
        private Optional<String> place = Optional.empty();

        OfQueue(String queue, boolean dead) {
            this.queue = queue;
            this.dead = dead;
        }

        @Override
        public boolean next() {
            if (dead) {
                DeadLetterPage page = queues.deadLetters().list(queue, DeadLetterFilter.all(), PAGE, place);
                return take(page.letters(), page.cursor());
            }
            MessagePage page = queues.messages(queue, PAGE, place);
            return take(page.messages(), page.cursor());
        }

        private boolean take(List<StoredMessage> messages, Optional<String> further) {
            for (StoredMessage message : messages) {
                String correlation = header(message, "correlationid");
                String trace = header(message, "traceparent");
                if (ids.contains(correlation) || (trace.length() > 35 && ids.contains(trace.substring(3, 35)))) {
                    chain.add(node(message).correlation(correlation).within(trace));
                }
            }
            place = further;
            return place.isPresent();
        }

        private TraceTreeNode node(StoredMessage message) {
            String id = queue + ":" + message.messageId();
            TraceTreeNode node = new TraceTreeNode(
                            TraceTreeNode.Kind.MESSAGE,
                            id,
                            id,
                            message.publishedAt().toEpochMilli(),
                            queue)
                    .status(message.state().name().toLowerCase(Locale.ROOT), dead)
                    .text("message_id", Long.toString(message.messageId()))
                    .text("error", message.lastError().orElse(""))
                    .below("job", header(message, "jobid"))
                    .cause(header(message, "causationid"));
            node.json.put("queue", queue).put("attempts", message.deliveriesTotal());
            return node;
        }
    }

    /** In any spelling, such as {@code correlation_id}, {@code correlationId} or {@code X-Correlation-Id}. */
    private static String header(StoredMessage message, String plain) {
        for (Map.Entry<String, String> each : message.headers().entrySet()) {
            String name = each.getKey().replace("-", "").replace("_", "");
            if (name.equalsIgnoreCase(plain) || name.equalsIgnoreCase("x" + plain)) {
                return each.getValue();
            }
        }
        return "";
    }
}
