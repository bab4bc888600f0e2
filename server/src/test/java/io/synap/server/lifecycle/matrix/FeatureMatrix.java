package io.synap.server.lifecycle.matrix;

import static java.util.stream.Collectors.joining;

import io.synap.server.lifecycle.matrix.MatrixRow.Column;
import io.synap.server.lifecycle.matrix.MatrixRow.Part;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * Takes all rows through one column. A row that fails leaves the scenario, and {@link #close} reports them all. Confined to the test's
 * thread.
 */
final class FeatureMatrix implements AutoCloseable {
    private static final int STAGE_SECONDS_MAX = 60;

    private final Column column;
    private final Topology topology;
    private final List<MatrixRowRunner> rows = new CopyOnWriteArrayList<>();
    private final List<AssertionError> failures = new CopyOnWriteArrayList<>();
    private final TestHttpClient http = new TestHttpClient();

    interface Action {
        void apply(MatrixRowRunner row) throws Exception;
    }

    FeatureMatrix(Column column) {
        this(column, Topology.SINGLE);
    }

    FeatureMatrix(Topology topology) {
        this(Column.TOPOLOGY, topology);
    }

    FeatureMatrix(Column column, Topology topology) {
        this.column = column;
        this.topology = topology;
        MatrixRow.ALL.stream()
                .filter(row -> !row.declares(Part.EXCEPT, column))
                .filter(row -> row.lines(Part.DIFFERS).stream().noneMatch(topology::has))
                .filter(row ->
                        column == Column.TOPOLOGY || row.lines(Part.COMPARE).isEmpty())
                .filter(row -> row.name().matches(System.getProperty("synap.rows", ".*")))
                .forEach(row -> rows.add(new MatrixRowRunner(row)));
    }

    /** An administrator's client. */
    MatrixClient client(int httpPort, int respPort) {
        return new MatrixClient(http, topology, httpPort, respPort, ThreeVoterCluster.KEY);
    }

    MatrixClient client(TestServer server) {
        return client(server.httpPort(), server.respPort());
    }

    MatrixClient client(ServerProcess server) {
        return client(server.httpPort(), server.respPort());
    }

    /** Runs the steps that span shards or servers, on an empty keyspace. A failed step does not end its row. */
    void compare(MatrixClient client, MatrixClient other) throws InterruptedException {
        inTurn("compare", row -> {
            for (String line : row.row.lines(Part.COMPARE)) {
                MatrixClient target = line.startsWith("other ") ? other : client;
                String step = topology.resolve(line.replaceFirst("^other ", ""));
                try {
                    row.expect(step, row.send(step, target), target);
                } catch (AssertionError e) {
                    recordFailure("compare", row, e);
                }
            }
        });
    }

    /** Creates each row's data, and opens its subscription. */
    void create(MatrixClient client) throws InterruptedException {
        concurrently("create", row -> {
            row.narrow(client);
            row.run(Part.CREATE, client);
            if (row.subscribes()) {
                row.subscribe(client, Part.SUBSCRIBE);
                row.publish(client);
                row.receive();
            }
        });
    }

    /** The data is unchanged, and each subscription has ended. One that can resume misses nothing. */
    void assertResumes(String stage, MatrixClient client) throws InterruptedException {
        concurrently(stage, row -> {
            row.assertUnchanged(client);
            if (row.subscribes()) {
                row.awaitEnd();
                if (row.row.lines(Part.RESUME).isEmpty()) {
                    row.subscribe(client, Part.SUBSCRIBE);
                } else {
                    row.publish(client);
                    row.subscribe(client, Part.RESUME);
                }
                row.publish(client);
                row.receive();
            }
        });
    }

    /** The data is unchanged, and each subscription is still open. */
    void assertContinues(String stage, MatrixClient client) throws InterruptedException {
        concurrently(stage, row -> {
            row.assertUnchanged(client);
            if (row.subscribes()) {
                row.publish(client);
                row.receive();
            }
        });
    }

    void use(MatrixClient client) throws InterruptedException {
        concurrently("use", row -> row.run(Part.USE, client));
    }

    void delete(MatrixClient client) throws InterruptedException {
        concurrently("delete", row -> row.delete(client));
    }

    void concurrently(String stage, Action action) throws InterruptedException {
        execute(stage, rows, action);
    }

    void inTurn(String stage, Action action) throws InterruptedException {
        for (MatrixRowRunner row : rows) {
            execute(stage, List.of(row), action);
        }
    }

    private void execute(String stage, List<MatrixRowRunner> some, Action action) throws InterruptedException {
        List<Callable<Boolean>> tasks = new ArrayList<>();
        some.forEach(row -> tasks.add(() -> {
            try {
                action.apply(row);
            } catch (Exception | AssertionError e) {
                recordFailure(stage, row, e);
                rows.remove(row);
                row.close();
            }
            return true;
        }));

        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            threads.invokeAll(tasks, STAGE_SECONDS_MAX, TimeUnit.SECONDS);
        }
    }

    private void recordFailure(String stage, MatrixRowRunner row, Throwable cause) {
        String cell = "%s, %s, %s: %s; %s".formatted(row.row.name(), column, stage, row.activity(), cause);
        failures.add(new AssertionError(cell, cause));
    }

    @Override
    public void close() {
        rows.forEach(MatrixRowRunner::close);
        http.shutdownNow();
        if (!failures.isEmpty()) {
            AssertionError all = new AssertionError(
                    failures.stream().map(Throwable::getMessage).collect(joining("\n")));
            failures.forEach(all::addSuppressed);
            throw all;
        }
    }
}
