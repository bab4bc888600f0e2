package io.synap.server.cli.folder;

import io.synap.cli.command.CliInvocation;
import io.synap.client.SynapClient;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueExporter;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.server.core.command.InternalQueues;
import io.synap.server.data.queue.QueueSettingNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Copies queues with their dead letters from a loaded folder to a server, with {@code queue.import}. Confined to one
 * thread.
 *
 * <p>One batch is in flight at a time, because the server skips all that precedes the last batch that it has applied.
 */
final class QueueImporter {
    private static final int BATCH_MESSAGES_MAX = 1_000;
    private static final int BATCH_BYTES_MAX = 512 << 10;

    private static final String MESSAGES = "messages";
    private static final String DEAD_LETTERS = "dead_letters";

    private final LoadedFolder folder;
    private final SynapClient client;
    private final boolean replaces;
    private final ImportSummary summary;

    QueueImporter(LoadedFolder folder, SynapClient client, boolean replaces, ImportSummary summary) {
        this.folder = folder;
        this.client = client;
        this.replaces = replaces;
        this.summary = summary;
    }

    /**
     * Copies the selected queues, and returns the names of the others. Of the internal queues, only those of the users'
     * job types count.
     */
    List<Bytes> copyAll(Predicate<byte[]> selects) {
        List<Bytes> unselected = new ArrayList<>();
        folder.forEachShard(shard -> {
            for (Queue queue : shard.queues().queuesAfter(null)) {
                byte[] name = queue.name();
                if (InternalQueues.isInternal(name) && InternalQueues.userJobType(name) == null) {
                    continue;
                }
                if (selects.test(name)) {
                    var _ = summary.attempt("queue " + Bytes.of(name), () -> copy(queue));
                } else {
                    unselected.add(Bytes.of(name));
                }
            }
        });
        return unselected;
    }

    private boolean copy(Queue queue) {
        if (InternalQueues.isInternal(queue.name()) && !isJobQueue(queue)) {
            summary.leaveOut(
                    "its jobs have the format of version 1.2; start a server on the folder once, which migrates them",
                    Bytes.of(queue.name()));
            return false;
        }
        QueueExporter exporter = new QueueExporter(queue);
        if (!prepare(queue, exporter)) {
            return false;
        }
        summary.add("queues", 1);
        copyMessages(exporter, /* dead= */ false);
        copyMessages(exporter, /* dead= */ true);
        return true;
    }

    private static boolean isJobQueue(Queue queue) {
        return queue.setting(QueueSetting.JOB_HANDLER) != 0;
    }

    /** Creates or empties the server's queue as needed, and returns whether it can take the messages. */
    private boolean prepare(Queue queue, QueueExporter exporter) {
        Bytes name = Bytes.of(queue.name());
        Optional<Value> live = liveSettings(name);
        if (isJobQueue(queue)
                && live.filter(settings -> !settings.get("job_handler").isNull())
                        .isEmpty()) {
            summary.leaveOut("the server has no such job type; create it first", name);
            return false;
        }
        if (live.isPresent() && !replaces) {
            return true;
        }
        if (live.isPresent()) {
            checkMessages(exporter, /* dead= */ false);
            checkMessages(exporter, /* dead= */ true);
            // An empty batch shows that the server can log imports, before anything is removed.
            var _ = send(new QueueOperation.Import(name, /* source= */ 0, /* highestId= */ 0, List.of()));
            Value purged = call("queue.purge", named(name).text("scope", "all"));
            summary.add("messages_replaced", purged.get("purged").integer());
        }
        // The settings of a job queue follow from its type.
        if (!isJobQueue(queue)) {
            createOrConfigure(queue);
        }
        return true;
    }

    private Optional<Value> liveSettings(Bytes name) {
        try {
            return Optional.of(call("queue.stats", named(name)).get("settings"));
        } catch (SynapClientException e) {
            if (e.is(ErrorCode.QUEUE_NOT_FOUND)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private void createOrConfigure(Queue queue) {
        Arguments request = named(Bytes.of(queue.name())).flag("nx", !replaces);
        for (QueueSetting setting : QueueSetting.values()) {
            String field = QueueSettingNames.of(setting);
            long value = queue.setting(setting);
            request = switch (setting) {
                case JOB_HANDLER -> request;
                case OVERFLOW -> request.text(field, QueueSettingNames.overflow(value));
                case PAUSED -> request.flag(field, value != 0);
                default -> request.integer(field, value);
            };
        }
        try {
            var _ = call("queue.create", request);
        } catch (SynapClientException e) {
            // A queue that another client has created meanwhile keeps its settings.
            if (!e.is(ErrorCode.QUEUE_EXISTS)) {
                throw e;
            }
        }
    }

    /** Sends each batch as a dry run, which fails if the server would refuse its sizes or the client's permission. */
    private void checkMessages(QueueExporter exporter, boolean dead) {
        QueueOperation.Import batch = exporter.batch(dead, 0, BATCH_MESSAGES_MAX, BATCH_BYTES_MAX);
        while (!batch.messages().isEmpty()) {
            var _ = call("queue.import", requestOf(batch).flag("dry_run", true));
            long position = batch.messages().getLast().state().position();
            batch = exporter.batch(dead, position, BATCH_MESSAGES_MAX, BATCH_BYTES_MAX);
        }
    }

    private void copyMessages(QueueExporter exporter, boolean dead) {
        String counter = dead ? DEAD_LETTERS : MESSAGES;
        summary.add(counter, 0);
        long left = exporter.count(dead);
        long position = 0;
        while (left > 0) {
            QueueOperation.Import batch = exporter.batch(dead, position, BATCH_MESSAGES_MAX, BATCH_BYTES_MAX);
            Value result = send(batch);
            count(counter, result);
            position = batch.messages().getLast().state().position();
            left -= batch.messages().size();
            long refused = result.get("without_capacity").integer();
            if (refused > 0) {
                String limit = dead ? "dead_letters_max" : "max_depth or max_bytes";
                summary.leaveOut(
                        "the queue has reached its " + limit + "; raise that, and repeat the command",
                        refused + left,
                        batch.queue().toString());
                return;
            }
        }
    }

    private void count(String counter, Value result) {
        summary.add(counter, result.get("imported").integer());
        addUnlessZero(counter + "_present", result.get("present"));
        addUnlessZero(counter + "_with_known_key", result.get("known_keys"));
        addUnlessZero(counter + "_with_new_id", result.get("renumbered"));
        Value importedBefore = result.get("imported_before");
        addUnlessZero(counter + "_imported_before", importedBefore);
        if (importedBefore.integer() > 0) {
            summary.note("the messages that an earlier import has handled were skipped, even if they have been"
                    + " consumed or purged since; --replace empties the queue and copies them again");
        }
    }

    private void addUnlessZero(String counter, Value count) {
        if (count.integer() > 0) {
            summary.add(counter, count.integer());
        }
    }

    private Value send(QueueOperation.Import batch) {
        return call("queue.import", requestOf(batch));
    }

    private Arguments requestOf(QueueOperation.Import batch) {
        byte[] body = QueueOperationCodec.importBody(batch.withTimes(folder::toWall));
        return named(batch.queue()).bytes("payload", body);
    }

    private Value call(String command, Arguments arguments) {
        return CliInvocation.await(client.command(command, arguments));
    }

    private static Arguments named(Bytes queue) {
        return Arguments.none().bytes("queue", queue.toArray());
    }
}
