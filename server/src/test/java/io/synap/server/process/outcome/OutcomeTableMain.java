package io.synap.server.process.outcome;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.control.account.CheapPasswordHashing;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.TwoGroupCluster;
import io.synap.server.transport.http.CommandSamples;
import io.synap.server.transport.http.LogCommandSamples;
import io.synap.server.transport.resp.RespCommandSamples;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the trials in a JVM with the {@link WriteFaultAgent}, and writes the {@link OutcomeTable}. Confined to one thread. */
final class OutcomeTableMain {
    static final String RESULT_FILE = "table.txt";

    private static final Logger LOG = LoggerFactory.getLogger(OutcomeTableMain.class);
    private static final Path SAMPLES = Path.of("src/test/resources/outcome-samples.txt");
    private static final String SINGLE = "single server";
    private static final String NO_LOGIN = "auth.enabled=false";
    private static final String LARGE_BATCHES = "limits.command_batch_max=2000";
    private static final Pattern REPEATED = Pattern.compile("<([^>]+)>");

    /** More keys than a command changes atomically. */
    private static final int REPETITIONS = 1100;

    /** Up to this number of steps, OVERLOADED hits each of them. The other faults hit the first, second and last. */
    private static final int EXHAUSTIVE_STEPS_MAX = 24;

    private final OutcomeTable table = new OutcomeTable();

    @FunctionalInterface
    private interface Request {
        String send() throws IOException, InterruptedException;
    }

    @FunctionalInterface
    private interface Setup {
        void run() throws IOException, InterruptedException;
    }

    private OutcomeTableMain() {}

    static void main(String[] arguments) {
        try {
            CheapPasswordHashing.enable();
            Path folder = Path.of(arguments[0]);
            Files.writeString(folder.resolve(RESULT_FILE), new OutcomeTableMain().runAll(folder));
        } catch (Throwable e) {
            LOG.error("the trials have failed", e);
            Runtime.getRuntime().halt(1);
        }
        Runtime.getRuntime().halt(0);
    }

    private String runAll(Path folder) throws IOException, InterruptedException {
        for (List<WriteFault> faults : List.of(WriteFault.REFUSALS, List.of(WriteFault.SHARD_MOVING))) {
            // The samples name receipts and versions, so each pass needs an empty server.
            try (TestServer server = TestServer.start(
                            "persistence.enabled=false", NO_LOGIN, "metrics.host=false", "logs.enabled=false");
                    OutcomeClient client = new OutcomeClient(server)) {
                runSequence(client, faults, CommandSamples.lines());
            }
        }
        try (LogServerFixture server =
                        LogServerFixture.start("resp.enabled=true", "resp.port=0", NO_LOGIN, LARGE_BATCHES);
                OutcomeClient client = new OutcomeClient(server.server())) {
            runRespSamples(client);
            runSamples(SINGLE, client);
            runSequence(
                    client,
                    List.of(
                            WriteFault.OVERLOADED,
                            WriteFault.READ_ONLY,
                            WriteFault.SHUTTING_DOWN,
                            WriteFault.SHARD_MOVING),
                    LogCommandSamples.prepare(server));
        }
        try (TwoGroupCluster cluster =
                new TwoGroupCluster(folder, NO_LOGIN, LARGE_BATCHES, "logs.enabled=false", "metrics.host=false")) {
            cluster.join().move("far", 2);
            for (int group = 1; group <= 2; group++) {
                try (OutcomeClient client = new OutcomeClient(cluster.member(group))) {
                    runSamples("group " + group, client);
                }
            }
        }
        return table.toString();
    }

    /**
     * Runs samples that build on each other, so that their data cannot be restored. Each fault hits the first step, which
     * leaves the data as it is. Then the first fault hits the second step, if there is one.
     */
    private void runSequence(OutcomeClient client, List<WriteFault> faults, List<String> samples)
            throws IOException, InterruptedException {
        for (String sample : samples) {
            CommandSpec command = CommandCatalogue.find(sample.split(" ", 2)[0]);
            if (command == null || (!command.mayWrite() && command.domain() == PermissionDomain.ADMIN)) {
                continue;
            }
            boolean isExecuted = false;
            for (int i = 0; command.mayWrite() && !isExecuted && i <= faults.size(); i++) {
                FaultTrial trial = i < faults.size()
                        ? new FaultTrial(faults.get(i), /* failingStep= */ 1, /* inCluster= */ false)
                        : new FaultTrial(faults.getFirst(), /* failingStep= */ 2, /* inCluster= */ false);
                String reply = runTrial(SINGLE, command.name(), trial, () -> client.send(sample));
                isExecuted = !trial.hasFired() || reply.equals(OutcomeClient.OK);
            }
            if (!isExecuted) {
                var _ = client.send(sample);
            }
        }
    }

    private void runRespSamples(OutcomeClient client) throws IOException, InterruptedException {
        Map<String, String> placeholders = new HashMap<>();
        for (List<String> sample : RespCommandSamples.all()) {
            runAllFaults(
                    SINGLE,
                    sample.getFirst(),
                    () -> placeholders.putAll(RespCommandSamples.restoreData(client.resp())),
                    () -> client.sendResp(sample.stream()
                            .map(word -> placeholders.getOrDefault(word, word))
                            .toList()));
        }
    }

    private void runSamples(String section, OutcomeClient client) throws IOException, InterruptedException {
        for (String line : Files.readAllLines(SAMPLES)) {
            String[] parts = line.split(" \\| ", -1);
            if (!line.startsWith("#") && parts[0].contains(section)) {
                String request = expand(parts[3]);
                List<String> setup = List.of(expand(parts[2]).split("; ", -1));
                runAllFaults(section, parts[1], () -> sendAll(client, setup), () -> client.send(request));
            }
        }
    }

    private static void sendAll(OutcomeClient client, List<String> requests) throws IOException, InterruptedException {
        for (String request : requests) {
            // A setup removes what the last trial may have left, so some of its requests are rejected.
            var _ = client.send(request);
        }
    }

    private static String expand(String text) {
        return REPEATED.matcher(text)
                .replaceAll(repeated -> IntStream.rangeClosed(1, REPETITIONS)
                        .mapToObj(number -> repeated.group(1).replace("#", Integer.toString(number)))
                        .collect(Collectors.joining(repeated.group(1).startsWith("'") ? "," : " ")));
    }

    private void runAllFaults(String section, String name, Setup setup, Request request)
            throws IOException, InterruptedException {
        boolean inCluster = !section.equals(SINGLE);
        int steps = countSteps(name, WriteFault.OVERLOADED, setup, request);
        int rpcs = inCluster ? countSteps(name, WriteFault.RESPONSE_LOST, setup, request) : 0;
        for (WriteFault fault : inCluster ? WriteFault.IN_CLUSTER : WriteFault.ON_SINGLE_SERVER) {
            int last = fault.losesResponse() ? rpcs : steps;
            boolean isExhaustive = fault == WriteFault.OVERLOADED && last <= EXHAUSTIVE_STEPS_MAX;
            for (int step = 1; step <= last; step++) {
                if (isExhaustive || step <= 2 || step == last) {
                    setup.run();
                    var _ = runTrial(section, name, new FaultTrial(fault, step, inCluster), request);
                }
            }
        }
    }

    private int countSteps(String name, WriteFault fault, Setup setup, Request request)
            throws IOException, InterruptedException {
        setup.run();
        FaultTrial trial = new FaultTrial(fault, /* failingStep= */ 0, /* inCluster= */ false);
        String reply = runTrial("", "", trial, request);
        if (!reply.equals(OutcomeClient.OK)) {
            LOG.error("{} gets no row, because it fails without a fault: {}", name, reply);
            return 0;
        }
        return trial.steps();
    }

    private String runTrial(String section, String name, FaultTrial trial, Request request)
            throws IOException, InterruptedException {
        WriteFaultAgent.setTrial(trial);
        String reply = request.send();
        WriteFaultAgent.setTrial(null);
        if (trial.hasFired()) {
            LOG.info("{}, {}: {} -> {}", section, name, trial, reply);
            table.add(section, name, trial, reply);
        }
        return reply;
    }
}
