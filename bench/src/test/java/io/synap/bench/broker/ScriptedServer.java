package io.synap.bench.broker;

import io.synap.bench.LoopbackTestServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Reads RESP commands, answers them as defined by the script, and records them. Thread-safe. */
final class ScriptedServer implements AutoCloseable {
    private final LoopbackTestServer listener = new LoopbackTestServer(50, this::serve);
    private final Function<List<String>, String> script;

    /** Guarded by itself. */
    private final List<List<String>> commands = new ArrayList<>();

    ScriptedServer(Function<List<String>, String> script) throws IOException {
        this.script = script;
        listener.start();
    }

    int port() {
        return listener.port();
    }

    List<List<String>> commands() {
        synchronized (commands) {
            return List.copyOf(commands);
        }
    }

    private void serve(Socket socket) {
        try (socket) {
            InputStream in = socket.getInputStream();
            for (List<String> words = LoopbackTestServer.command(in);
                    !words.isEmpty();
                    words = LoopbackTestServer.command(in)) {
                synchronized (commands) {
                    commands.add(words);
                }
                socket.getOutputStream().write(script.apply(words).getBytes(StandardCharsets.ISO_8859_1));
            }
        } catch (IOException e) {
            return;
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
