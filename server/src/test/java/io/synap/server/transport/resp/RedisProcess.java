package io.synap.server.transport.resp;

import io.synap.server.TestPorts;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A Redis to compare with, on a free port, which keeps nothing. */
public final class RedisProcess implements AutoCloseable {
    private final Process process;
    private final int port;

    private RedisProcess(Process process, int port) {
        this.process = process;
        this.port = port;
    }

    /** Starts one and waits until it answers; null when Redis is not installed. */
    public static @Nullable RedisProcess start() throws IOException {
        return start("redis-server");
    }

    /** @param program Redis or Valkey, on the PATH */
    static @Nullable RedisProcess start(String program) throws IOException {
        return start(program, List.of());
    }

    public static @Nullable RedisProcess start(String program, List<String> options) throws IOException {
        int port = TestPorts.free();
        List<String> command = new ArrayList<>(
                List.of(program, "--port", "" + port, "--bind", "127.0.0.1", "--save", "", "--appendonly", "no"));
        command.addAll(options);
        Process process;
        try {
            process = new ProcessBuilder(command).redirectErrorStream(true).start();
        } catch (IOException e) {
            return null;
        }
        // What it says later is little and fits into the pipe.
        BufferedReader said = process.inputReader(StandardCharsets.US_ASCII);
        for (String line = said.readLine(); line != null; line = said.readLine()) {
            if (line.contains("Ready to accept connections")) {
                return new RedisProcess(process, port);
            }
        }
        throw new IOException(program + " did not start");
    }

    public int port() {
        return port;
    }

    /** Waits for the exit, so that the caller can delete the server's folder. */
    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
