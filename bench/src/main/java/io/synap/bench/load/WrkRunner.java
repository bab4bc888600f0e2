package io.synap.bench.load;

import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs the HTTP load generator wrk with one thread and the given number of connections. Thread-safe. */
public record WrkRunner(ChildProcessRegistry children, int connections) {
    private static final Pattern REQUESTS = Pattern.compile("\\s*(\\d+) requests in .*");
    private static final Pattern RATE = Pattern.compile("Requests/sec:\\s*([0-9.]+)");
    private static final Pattern SOCKET_ERRORS =
            Pattern.compile("\\s*Socket errors: connect (\\d+), read (\\d+), write (\\d+), timeout (\\d+)");

    /** The results of one run. */
    public record Run(long requests, double requestsPerSecond) {}

    public Run run(String url, Duration duration) throws IOException, InterruptedException {
        return run(url, duration, List.of());
    }

    /** Sends PUT with a value of letters. */
    public Run put(String url, String letters, Duration duration) throws IOException, InterruptedException {
        Path folder = children.temporaryFolder("synap-bench-wrk-");
        try {
            Path script =
                    Files.writeString(folder.resolve("put.lua"), "wrk.method = 'PUT'\nwrk.body = '" + letters + "'\n");
            return run(url, duration, List.of("-s", script.toString()));
        } finally {
            children.delete(folder);
        }
    }

    private Run run(String url, Duration duration, List<String> options) throws IOException, InterruptedException {
        long seconds = Math.max(1, duration.toSeconds());
        List<String> command = new ArrayList<>(List.of("wrk", "-t1", "-c" + connections, "-d" + seconds + "s"));
        command.addAll(options);
        command.add(url);
        List<String> output =
                children.startGenerator(new ProcessBuilder(command)).awaitSuccess("wrk", duration.plusSeconds(60));
        return parse(output);
    }

    static Run parse(List<String> output) {
        long requests = -1;
        double rate = -1;
        for (String line : output) {
            Matcher count = REQUESTS.matcher(line);
            Matcher speed = RATE.matcher(line);
            if (count.matches()) {
                requests = Long.parseLong(count.group(1));
            } else if (speed.matches()) {
                rate = Double.parseDouble(speed.group(1));
            } else if (line.contains("Non-2xx or 3xx")
                    || SOCKET_ERRORS.matcher(line).matches()) {
                throw new MeasurementException("wrk reported errors: " + line.strip());
            }
        }
        if (requests <= 0 || rate <= 0) {
            throw new MeasurementException("wrk printed no rate: " + output);
        }
        return new Run(requests, rate);
    }
}
