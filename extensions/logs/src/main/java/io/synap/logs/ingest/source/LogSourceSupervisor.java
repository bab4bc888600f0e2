package io.synap.logs.ingest.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.LogSourceDefinition;
import io.synap.logs.store.MiningControlMessage;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the log sources of all projects, and runs them while this server accepts writes. A source tails files, runs a
 * command, polls a URL or listens on a port. A push source only receives lines through the API, so it has no runner.
 * Thread-safe.
 */
public final class LogSourceSupervisor {
    private static final Logger LOG = LoggerFactory.getLogger(LogSourceSupervisor.class);
    private static final long STOP_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final LogProjectStore store;
    private final ProjectMetadataStore metadata;
    private final LogSourceTransport transport;
    private final LogSourceAllowlist allowlist;
    private final LogSourceHeapBudget heapBudget = new LogSourceHeapBudget();
    /**
     * The runners, keyed by project and source id. Modified under the lock. A stopped runner stays here until its
     * thread ends.
     */
    private final NavigableMap<String, LogSourceRunner> runners = new ConcurrentSkipListMap<>();

    private boolean started;

    public LogSourceSupervisor(LogProjectStore store, LogSourceTransport transport) {
        this.store = store;
        this.metadata = store.metadata();
        this.transport = transport;
        this.allowlist = new LogSourceAllowlist(store.settings());
    }

    /** Starts the stored sources. */
    public synchronized void startAll() {
        List<LogSourceDefinition> sources = metadata.list(LogSourceDefinition.KIND);
        started = true;
        sources.stream().filter(this::shouldRun).forEach(this::ensureRunning);
    }

    /** Stops all sources, which first commit what they have read. */
    public synchronized void stopAll() {
        started = false;
        stopAndAwait(runners.keySet());
    }

    /**
     * Starts and stops the sources of a project as the metadata store says, after the project was deleted or restored.
     * It waits for sources that use the metadata store, so it must not be called within
     * {@code ProjectMetadataStore.exclusively}.
     */
    public synchronized void reconcile(String project) {
        Set<String> runnerKeysToStop = new HashSet<>(runners.subMap(project + "/", project + "/" + Character.MAX_VALUE)
                .keySet());
        for (LogSourceDefinition definition : metadata.list(LogSourceDefinition.KIND, project)) {
            if (shouldRun(definition)) {
                runnerKeysToStop.remove(key(definition));
                ensureRunning(definition);
            }
        }
        stopAndAwait(runnerKeysToStop);
    }

    /** Creates a source, replacing a soft-deleted source with the same id. */
    synchronized void create(LogSourceDefinition source) {
        if (metadata.find(LogSourceDefinition.KIND, source.project(), source.id())
                .filter(found -> found.deletedMillis() == 0)
                .isPresent()) {
            throw new SynapException(ErrorCode.SOURCE_EXISTS, "the project has a source '" + source.id() + "' already");
        }
        persistAndStart(source);
    }

    /** Starts a stopped or soft-deleted source, or retries a failing source immediately. */
    synchronized LogSourceDefinition startSource(String project, String id) {
        LogSourceDefinition source = requireSource(project, id);
        if (source.enabled() && status(source).isRunning()) {
            return source;
        }
        LogSourceDefinition enabled = source.with(/* isStopped= */ false, 0);
        persistAndStart(enabled);
        return enabled;
    }

    synchronized LogSourceDefinition stopSource(String project, String id) {
        LogSourceDefinition source = requireSource(project, id);
        return persistAndReconcile(source.with(/* isStopped= */ true, source.deletedMillis()));
    }

    synchronized LogSourceDefinition delete(String project, String id, boolean hard) {
        LogSourceDefinition source = requireSource(project, id);
        LogSourceDefinition deleted = persistAndReconcile(source.with(
                /* isStopped= */ true, source.deletedMillis() == 0 ? store.nowMillis() : source.deletedMillis()));
        if (hard) {
            // Tell the ingest worker to drop the source's position and counters, without waiting.
            var _ = store.rooms(project)
                    .sendControlMessageAndWait(MiningControlMessage.FORGET_SOURCE, id.getBytes(UTF_8), Duration.ZERO);
            DisplacedFilePositions.write(metadata, source, List.of());
            metadata.remove(LogSourceDefinition.KIND, project, id);
        }
        return deleted;
    }

    /**
     * Returns a source, even if it is soft-deleted.
     *
     * @throws SynapException PROJECT_NOT_FOUND, SOURCE_NOT_FOUND
     */
    LogSourceDefinition requireSource(String project, String id) {
        return metadata.get(LogSourceDefinition.KIND, project, id, ErrorCode.SOURCE_NOT_FOUND);
    }

    static SynapException notFound(String id) {
        return new SynapException(ErrorCode.SOURCE_NOT_FOUND, "the project has no source '" + id + "'");
    }

    LogSourceStatus status(LogSourceDefinition source) {
        if (!source.enabled() || source.type().equals(LogSourceDefinition.PUSH)) {
            return source.enabled() ? LogSourceStatus.RUNNING : LogSourceStatus.STOPPED;
        }
        LogSourceRunner runner = runners.get(key(source));
        return runner == null
                ? LogSourceStatus.stopped("sources run on the server that accepts writes")
                : runner.status();
    }

    /** Stores and starts a source. It is opened before it is stored, so that the caller learns why it cannot run. */
    private void persistAndStart(LogSourceDefinition source) {
        if (source.type().equals(LogSourceDefinition.PUSH)) {
            persist(source);
            return;
        }
        checkSourceLimit(source);
        allowlist.check(source);
        stopAndAwait(List.of(key(source)));
        if (runners.containsKey(key(source))) {
            throw new SynapException(ErrorCode.OVERLOADED, "the source has not stopped yet; retry later");
        }
        LogSourceRunner runner = new LogSourceRunner(source, store, this::openReader);
        try {
            if (started) {
                openPersistAndStart(source, runner);
            } else {
                persist(source);
            }
        } catch (IOException e) {
            throw new SynapException(ErrorCode.SOURCE_REFUSED, LogSourceStatus.reasonOf(e));
        } finally {
            // Reconcile after errors too: a failing source must keep retrying, and a write with an unknown outcome may
            // have stored this source.
            reconcile(source.project());
        }
    }

    private void openPersistAndStart(LogSourceDefinition source, LogSourceRunner runner) throws IOException {
        LogSourceReader reader = runner.open();
        try {
            persist(source);
        } catch (RuntimeException e) {
            reader.close();
            throw e;
        }
        runners.put(key(source), runner);
        runner.start();
    }

    private LogSourceDefinition persistAndReconcile(LogSourceDefinition source) {
        try {
            persist(source);
            return source;
        } finally {
            reconcile(source.project());
        }
    }

    private void persist(LogSourceDefinition source) {
        metadata.addToProject(
                source.project(), () -> metadata.put(LogSourceDefinition.KIND, source.project(), source.id(), source));
    }

    private void checkSourceLimit(LogSourceDefinition source) {
        int max = LogSourceType.named(source.type()).orElseThrow().startedMax;
        long others = metadata.list(LogSourceDefinition.KIND).stream()
                .filter(definition ->
                        definition.enabled() && definition.type().equals(source.type()) && !definition.equals(source))
                .count();
        if (others >= max) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "a server runs at most " + max + " sources of the type " + source.type() + "; stop one first");
        }
    }

    private boolean shouldRun(LogSourceDefinition source) {
        return started
                && source.enabled()
                && !source.type().equals(LogSourceDefinition.PUSH)
                && metadata.isPresent(source.project());
    }

    private void ensureRunning(LogSourceDefinition source) {
        LogSourceRunner previous = runners.get(key(source));
        if (previous == null || previous.isStopped()) {
            LogSourceRunner runner = new LogSourceRunner(source, store, (definition, isStopped) -> {
                // The deadline is the current time, so this checks the previous runner without waiting.
                if (previous != null && !previous.awaitEnd(System.nanoTime())) {
                    throw new IOException("its previous run has not ended yet");
                }
                return openReader(definition, isStopped);
            });
            runners.put(key(source), runner);
            runner.start();
        }
    }

    private void stopAndAwait(Collection<String> keys) {
        keys.stream().map(runners::get).filter(Objects::nonNull).forEach(LogSourceRunner::stop);
        long deadline = System.nanoTime() + STOP_TIMEOUT_NANOS;
        for (String key : keys) {
            LogSourceRunner runner = runners.get(key);
            if (runner == null || runner.awaitEnd(deadline)) {
                runners.remove(key);
            } else {
                LOG.warn("the source {} has not stopped in time", key);
            }
        }
    }

    private LogSourceReader openReader(LogSourceDefinition source, BooleanSupplier isStopped) throws IOException {
        allowlist.check(source);
        LogSourceSink sink = LogSourceSink.of(store, source);
        return switch (LogSourceType.named(source.type())
                .orElseThrow(() -> new IOException("this version does not support the source type"))) {
            case SYSLOG, GELF ->
                new SyslogGelfListener(
                        source,
                        store.settings().listenHost(),
                        transport,
                        heapBudget,
                        new UncommittedLineBuffer(sink, heapBudget, store.counters()));
            case FILE ->
                new LogFileTailer(
                        new LogFileFinder(Path.of(source.path()), allowlist, transport),
                        source.from().equals("end"),
                        source.textEncoding(),
                        sink,
                        heapBudget,
                        store.clock(),
                        store.counters().runningSources::get);
            case COMMAND ->
                new ProcessOutputReader(
                        allowlist.command(source.command()),
                        source.textEncoding(),
                        source.intervalMillis(),
                        heapBudget,
                        new UncommittedLineBuffer(sink, heapBudget, store.counters()));
            case HTTP -> new LogUrlPoller(source, allowlist, transport, sink, heapBudget, isStopped);
            case PUSH -> throw new IllegalStateException("a push source does not run");
        };
    }

    private static String key(LogSourceDefinition source) {
        return source.project() + "/" + source.id();
    }
}
