package io.synap.bench.load;

import io.synap.bench.system.ChildProcess;
import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.OperationCost;
import io.synap.bench.system.ServerCpuClock;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Runs redis-benchmark, so that all servers are measured with the same client. The tool exits with code 1 at the first
 * error reply, which fails the row. Thread-safe.
 *
 * @param options additional command-line options, such as {@code --tls}
 */
public record RedisBenchmarkRunner(ChildProcessRegistry children, int clients, List<String> options) {
    public static final String PROGRAM = "redis-benchmark";

    /** Keys are chosen at random from this many. */
    public static final int KEY_SPACE = 1_000_000;

    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    public RedisBenchmarkRunner(ChildProcessRegistry children, int clients) {
        this(children, clients, List.of());
    }

    /** Operations per second of one run; {@code operation} is {@code SET} or {@code GET}. */
    public double run(int port, String operation, int pipeline, long count) throws IOException, InterruptedException {
        List<String> output = children.startGenerator(new ProcessBuilder(command(port, operation, pipeline, count)))
                .awaitSuccess(PROGRAM, TIMEOUT);
        return parseRate(output, operation);
    }

    /** Starts a load without pipelining that runs until the caller stops it. */
    public ChildProcess startBackgroundLoad(int port, String operation) throws IOException {
        return children.startGenerator(new ProcessBuilder(command(port, operation, 1, Integer.MAX_VALUE)));
    }

    /** As {@link #run}, and also measures the server's CPU time. The client's CPU time is not measured. */
    public OperationCost cost(int port, String operation, int pipeline, long count, ServerCpuClock cpu)
            throws IOException, InterruptedException {
        CpuStopwatch watch = new CpuStopwatch(cpu);
        double perSecond = run(port, operation, pipeline, count);
        return new OperationCost(perSecond, watch.costPerOperation(count).serverMicros(), 0);
    }

    /** As {@link #run}, for any command. redis-benchmark replaces {@code __rand_int__} with a number of the key space. */
    public double runCommand(int port, List<String> words, int pipeline, long count)
            throws IOException, InterruptedException {
        List<String> line = new ArrayList<>(command(port, words.getFirst(), pipeline, count));
        line.addAll(words);
        List<String> output = children.startGenerator(new ProcessBuilder(line)).awaitSuccess(PROGRAM, TIMEOUT);
        // The title is the command, which can contain commas.
        return parseRate(
                output.stream()
                        .map(each -> each.replace(String.join(" ", words), "command"))
                        .toList(),
                "command");
    }

    List<String> command(int port, String operation, int pipeline, long count) {
        List<String> command = new ArrayList<>(List.of(
                PROGRAM,
                "-p",
                Integer.toString(port),
                "-t",
                operation.toLowerCase(Locale.ROOT),
                "-n",
                Long.toString(count),
                "-c",
                Integer.toString(clients),
                "-P",
                Integer.toString(pipeline),
                "-r",
                Integer.toString(KEY_SPACE),
                "-d",
                Integer.toString(LoadRequestEncoder.VALUE_BYTES),
                "--csv"));
        command.addAll(options);
        return command;
    }

    /** The second column of the line for the operation; older versions print no header line. */
    static double parseRate(List<String> output, String operation) {
        String name = '"' + operation + '"';
        return output.stream()
                .filter(line -> line.startsWith(name))
                .map(line -> line.split(",", -1)[1].replace("\"", ""))
                .mapToDouble(Double::parseDouble)
                .findFirst()
                .orElseThrow(() -> new MeasurementException("redis-benchmark printed no rate: " + output));
    }
}
