package io.synap.server.lifecycle.durability;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.extension.storage.JobStorageNames;
import io.synap.extension.storage.ReservedNames;
import io.synap.logs.store.LogProjectRooms;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationType;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalEndState;
import io.synap.replication.log.WalRecordVisitor;
import io.synap.replication.log.WalScanResult;
import io.synap.replication.log.WalScanner;
import io.synap.replication.raft.RaftProvider;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.server.TestEventLoops;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.extension.ExtensionRegistry;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A whole server on the simulated disk, which finds out what a power cut at the moment of a reply would lose. Confined to one thread.
 *
 * <p>When a reply arrives, {@link #send} copies the synced part of the disk, and reads the copy's log as recovery does. The log must
 * contain the operations that the server has executed since the request. The server itself continues on the original disk.
 */
final class PowerCutServer implements AutoCloseable {
    static final String KEY = "the-key-of-the-power-cut-test";

    /** No record of the samples ends with more zero bytes. */
    private static final int TRAILING_ZEROS_MAX = 16 << 10;

    private static final Set<CommandSpec> EXTENSION_COMMANDS = Set.copyOf(ExtensionRegistry.commands());

    /** The server writes these in the background: the audit log and completion events. */
    private static final List<String> BACKGROUND_NAMES = List.of("synap-audit", "request_", "user_");

    /** Workers store these at a fixed time after an earlier request, so they can recur in every attempt. */
    private static final List<String> WORKER_NAMES =
            List.of(ReservedNames.PREFIX + "open-windows:", LogProjectRooms.RECORDS);

    /** Of the extensions' rooms and queues, these receive what clients send. */
    private static final List<String> INTAKE_NAMES = List.of(
            LogProjectRooms.INPUT,
            LogProjectRooms.REQUESTS,
            ReservedNames.PREFIX + "snapshots:",
            JobStorageNames.PREFIX);

    /** The operations on those that only a request causes. The last three cancel a job, or report on it. */
    private static final Set<Integer> INTAKE_TYPES = Set.of(
            (int) OperationType.ROOM_APPEND,
            (int) OperationType.QUEUE_PUBLISH,
            (int) OperationType.QUEUE_REMOVE,
            (int) OperationType.QUEUE_EXTEND,
            (int) OperationType.QUEUE_ACK);

    private final SynapConfig config;
    private final SimulatedFileStore disk;
    private final TestServer server;
    private final Set<CommandSpec> storingCommands = new HashSet<>();
    private final Map<String, String> losses = new LinkedHashMap<>();

    private record LoggedOperation(int type, String name) {
        /** Whether only a request can have caused it. */
        boolean isOwn() {
            if (isOfExtension()) {
                return INTAKE_TYPES.contains(type) && INTAKE_NAMES.stream().anyMatch(name::startsWith);
            }
            return type != OperationType.ADVANCE && BACKGROUND_NAMES.stream().noneMatch(name::startsWith);
        }

        boolean isOfExtension() {
            return name.startsWith(ReservedNames.PREFIX);
        }
    }

    private PowerCutServer(SynapConfig config, SimulatedFileStore disk) throws IOException {
        this.config = config;
        this.disk = disk;
        server = TestServer.of(ServerInternals.startWith(config, disk, RaftProvider.RATIS));
    }

    /**
     * @param folder for the files that are not on the simulated disk, such as the search index
     * @param fsyncLatency longer than a reply takes to arrive, so that a reply that does not wait for its fsync overtakes it
     */
    static PowerCutServer start(Path folder, Duration fsyncLatency, String... settings) throws IOException {
        Path own = Files.createTempDirectory(folder, "server");
        Stream<String> common = Stream.of(
                "http.port=0",
                "resp.port=0",
                "replication.port=0",
                "metrics.host=false",
                "persistence.dir=" + Files.createDirectory(own.resolve("data")),
                "persistence.segment_bytes=1mb",
                "jobs.defaults_paused=true",
                "auth.admin_key_file=" + Files.writeString(own.resolve("key"), KEY));
        List<String> all = Stream.concat(common, Stream.of(settings)).toList();
        SimulatedFileStore disk = new SimulatedFileStore();
        disk.delaySyncs(fsyncLatency);
        return new PowerCutServer(TestEventLoops.applyTo(SynapConfig.load(null, Map.of(), all)), disk);
    }

    static boolean isOfExtension(CommandSpec command) {
        return EXTENSION_COMMANDS.contains(command);
    }

    TestServer server() {
        return server;
    }

    /**
     * Sends a request, and records whether a power cut at its reply loses any of its writes.
     *
     * @param exchange sends the request, and returns when the reply has arrived
     */
    <T> T send(CommandSpec command, String description, Callable<T> exchange) throws Exception {
        ShardSequenceVector before = syncAll();
        T reply = exchange.call();
        SimulatedFileStore remains = disk.copySynced();
        ShardSequenceVector after = ShardSequenceVector.applied(server.engine());
        if (after.equals(before)) {
            return reply;
        }
        List<LoggedOperation> durable = new ArrayList<>();
        ShardSequenceVector recovered = scan(remains, before, after, durable);
        List<LoggedOperation> lost = new ArrayList<>();
        if (!after.isWithin(recovered)) {
            var _ = syncAll();
            var _ = scan(disk.copySynced(), recovered, after, lost);
        }
        // Apart from the intake, the writes of an extension's command look like those of its workers. At least one must
        // be durable.
        Predicate<LoggedOperation> mayBeOwn = each -> each.isOwn()
                || (isOfExtension(command)
                        && command.writes()
                        && each.isOfExtension()
                        && WORKER_NAMES.stream().noneMatch(each.name()::startsWith));
        if (lost.stream().anyMatch(LoggedOperation::isOwn)
                || (lost.stream().anyMatch(mayBeOwn) && durable.stream().noneMatch(mayBeOwn))) {
            losses.put(description, lost.toString());
        }
        if (durable.stream().anyMatch(mayBeOwn) || lost.stream().anyMatch(mayBeOwn)) {
            storingCommands.add(command);
        }
        return reply;
    }

    private ShardSequenceVector syncAll() throws IOException {
        ShardSequenceVector sequences = ShardSequenceVector.applied(server.engine());
        long end = server.log().appended();
        if (server.log().synced() < end) {
            server.log().awaitSynced(end);
        }
        return sequences;
    }

    /** Reads a log, collects the operations of a range of sequences, and returns the sequences at the log's end. */
    private ShardSequenceVector scan(
            SimulatedFileStore files,
            ShardSequenceVector after,
            ShardSequenceVector upTo,
            List<LoggedOperation> collected)
            throws IOException {
        Path directory = config.persistence().dir();
        WalRecordVisitor visitor = (shard, sequence, _, operation) -> {
            if (after.get(shard) < sequence && sequence <= upTo.get(shard)) {
                byte[] name = RawMemory.toArray(
                        EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
                collected.add(new LoggedOperation(EncodedOperation.type(operation), new String(name, UTF_8)));
            }
        };
        files.trimZeros(TRAILING_ZEROS_MAX);
        WalScanResult result = new WalScanner(files, directory, visitor).scan(WalSegmentNames.list(files, directory));
        assertThat(result.endState()).isNotInstanceOf(WalEndState.Broken.class);
        return result.sequences();
    }

    /** The commands that have logged an operation. */
    Set<CommandSpec> storingCommands() {
        return storingCommands;
    }

    /** The operations of each request that has lost any. */
    Map<String, String> losses() {
        return losses;
    }

    /** Cuts the power now, and starts another server on the synced part of the disk. */
    PowerCutServer restartAfterPowerCut() throws IOException {
        return restartOn(disk.copySynced());
    }

    /** Sends a request, and returns what a power cut leaves of the disk before each fsync and at the reply. */
    List<SimulatedFileStore> powerCutsDuring(Callable<?> exchange) throws Exception {
        var _ = syncAll();
        List<SimulatedFileStore> remains = new CopyOnWriteArrayList<>();
        disk.failSyncs(_ -> {
            remains.add(disk.copySynced());
            return false;
        });
        var _ = exchange.call();
        disk.failSyncs(_ -> false);
        remains.add(disk.copySynced());
        return List.copyOf(remains);
    }

    /** Stops this server, and starts another one on a copy of its disk. */
    PowerCutServer restartOn(SimulatedFileStore remains) throws IOException {
        close();
        return new PowerCutServer(config, remains);
    }

    @Override
    public void close() {
        server.close();
    }
}
