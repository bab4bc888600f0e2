package io.synap.server.data.job;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.engine.queue.QueueMessageExtensionSection;
import io.synap.extension.command.JobRunFields;
import io.synap.extension.storage.JobStorageNames;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.IntegerArguments;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.dispatch.WalFullException;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.queue.QueueService;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The services and common steps that the handlers of the job commands on one event loop share. Confined to it. */
final class JobCommandContext {
    /** The log space to allow for a command, beside its payload or its result. */
    private static final int OVERHEAD_LOG_BYTES = 8 << 10;

    /** The heap of a waiting request, beside its payload. */
    private static final int WAIT_BYTES = 2 << 10;

    final ShardAccessor access;
    final QueueService queueService;
    final JobQueues queues;
    final JobTypeGate gate;
    final JobRunWriter writer;

    private final CommandExecutor executor;
    private final JobWaiters waiters;
    private final boolean requestsFsync;
    private final NativeByteString nameArgument = new NativeByteString();

    JobCommandContext(
            CommandExecutor executor,
            QueueService queueService,
            JobQueues queues,
            JobTypeGate gate,
            JobWaiters waiters,
            boolean requestsFsync) {
        this.executor = executor;
        this.access = executor.access();
        this.queueService = queueService;
        this.queues = queues;
        this.gate = gate;
        this.waiters = waiters;
        this.requestsFsync = requestsFsync;
        this.writer = new JobRunWriter(access);
    }

    /** Reads the argument that a route has in its path. */
    String readName(CommandCall call, Field field) {
        call.name(0, nameArgument, field.name());
        return new String(nameArgument.toArray(), StandardCharsets.UTF_8);
    }

    /** Reads the type, and authorizes its queue. That precedes the lookup, so it does not reveal whether the type exists. */
    String readAuthorizedType(CommandCall call) {
        String type = JobStorageNames.checkType(readName(call, JobRunFields.TYPE));
        call.accessFilter().require(queues.nameOf(type));
        return type;
    }

    /** Returns the JSON text of an argument. Bytes count as a string. */
    static byte[] readJson(JsonObjectReader fields, Field field) {
        JsonNode value = fields.requireNode(field);
        return SnakeCaseJson.write(value.isBinary() ? fields.text(field) : value);
    }

    /** No step of a transaction waits. */
    static long readWaitMillis(CommandCall call) {
        long waitMillis = IntegerArguments.inRange(call.arguments(), JobRunFields.WAIT_MS, 0);
        return call.isTransactionStep() ? 0 : waitMillis;
    }

    static boolean isFromServer(CommandCall call) {
        return call.identity().equals(ClientIdentity.SERVER);
    }

    boolean isInSession(CommandCall call) {
        return !call.isTransactionStep() && executor.currentReply().session() != null;
    }

    /** Whether the locked shard of a type has recorded an earlier attempt of the request in its session. */
    boolean hasRecordedAttempt(CommandCall call, String type) {
        IdempotencySequencer session =
                call.isTransactionStep() ? null : executor.currentReply().session();
        return session != null
                && access.shard(queues.shardOf(type))
                        .sessions()
                        .hasResult(session.sessionId(), session.requestNumber());
    }

    boolean allows(CommandCall call, Permission permission, String type) {
        NativeRange queue = queues.nameOf(type);
        return call.identity()
                .permissions()
                .allows(PermissionDomain.QUEUE, permission, queue.address(), queue.length());
    }

    /** Checks what the start and the cancel of a job need beside WRITE, if the server itself executes the job. */
    void authorizeHandler(CommandCall call, String type, JobHandler handler) {
        switch (handler) {
            case WEBHOOK -> call.accessFilter().requireAdditional(Permission.CONFIGURE, queues.nameOf(type));
            case BUILT_IN -> call.identity().permissions().requireAll(PermissionDomain.ADMIN, Permission.ADMIN);
            case NONE, WORKER -> {}
        }
    }

    /** @throws WalFullException if the log has no space for a command with this much content, which is then retried */
    void ensureLogCapacity(int contentBytes) {
        if (!access.hasLogSpace((long) contentBytes + OVERHEAD_LOG_BYTES)) {
            throw new WalFullException();
        }
    }

    /**
     * Holds the reply until the state of a type's jobs is on disk, under every fsync policy. That includes the write of
     * an earlier request, which this one repeats.
     */
    void holdReplyUntilOnDisk(String type) {
        access.holdReplyForShardWrites(queues.shardOf(type));
        if (requestsFsync) {
            executor.currentReply().requireFsync();
        }
    }

    /** Runs the work in a shard transaction, so that its reads and writes are atomic. */
    void runWithLockedShard(int shard, Runnable work) {
        access.begin(1L << shard);
        try {
            work.run();
        } finally {
            access.commit();
        }
    }

    /** Finds the queue of a type, whose shard is locked. A write can replace the object. */
    @Nullable
    Queue findQueue(String type) {
        return queues.find(access.shard(queues.shardOf(type)), type);
    }

    /**
     * Gives a message that a client has published without a key the id of its job as key, so that it can have an
     * annotation and an outcome. The blocks of the queue are invalid afterwards.
     */
    void adoptIfKeyless(CommandCall call, String type, long message) {
        if (QueueMessageExtensionSection.hasKey(message)) {
            return;
        }
        long messageId = QueueMessageBlock.id(message);
        // The time of its delivery is not stored.
        long deliveredMillis = QueueMessageBlock.deliveriesTotal(message) == 0 ? 0 : access.now();
        // A retry finds the message adopted, so this operation must not take a number of the request's session.
        access.bindSession(null);
        try {
            // If another message has that key, this one stays a plain message.
            var _ = OperationOutcomes.checked(queueService.execute(new QueueOperation.Adopt(
                    Bytes.of(queues.nameOf(type)),
                    messageId,
                    Bytes.utf8(JobStorageNames.idOfMessage(type, messageId)),
                    /* trusted= */ false,
                    Bytes.EMPTY,
                    Bytes.EMPTY,
                    deliveredMillis)));
        } finally {
            access.bindSession(
                    call.isTransactionStep() ? null : executor.currentReply().session());
        }
    }

    /**
     * Checks that a request may wait, before it changes anything.
     *
     * @throws SynapException TOO_MANY_REQUESTS
     */
    JobWaiters.Share admitWait(CommandCall call, String type, String fairnessKey, int payloadBytes) {
        // The request retains its payload as text and as a tree.
        JobWaiters.Share share = new JobWaiters.Share(
                type, call.identity().quotaOwner() + '\n' + fairnessKey, WAIT_BYTES + 2L * payloadBytes);
        waiters.ensureCapacity(share);
        return share;
    }

    /** Responds when the job has ended, or else at the timeout. The job's shard is locked. */
    JobWait beginWait(CommandCall call, JobWaiters.Share share, JobRun run, long waitMillis, Consumer<JobRun> respond) {
        JobWait wait = new JobWait(executor, queues, waiters, share, queues.shardOf(run.type()), run);
        wait.begin(call, waitMillis, respond);
        waiters.add(wait);
        return wait;
    }
}
