package io.synap.server.data.dump;

import io.synap.server.transport.resp.RawRespConnection;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Forwards one command at a time, so that a test can act between two commands of a pipeline. Thread-safe. */
final class LockstepRespProxy implements AutoCloseable {

    interface Step {
        /** Returns the reply in place of the server's, or an empty text to forward the command. */
        String run() throws IOException;
    }

    private final ServerSocket listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final Map<String, Step> steps = new ConcurrentHashMap<>();

    LockstepRespProxy(int target) throws IOException {
        Thread.startVirtualThread(() -> {
            try {
                while (true) {
                    Socket client = listening.accept();
                    Thread.startVirtualThread(() -> forward(client, target));
                }
            } catch (IOException e) {
                // The test has ended.
            }
        });
    }

    int port() {
        return listening.getLocalPort();
    }

    /** The step runs once. */
    void before(String command, Step step) {
        steps.put(command, step);
    }

    boolean hasRunAllSteps() {
        return steps.isEmpty();
    }

    private void forward(Socket client, int target) {
        try (client;
                RawRespConnection server = new RawRespConnection(target)) {
            client.setTcpNoDelay(true);
            DataInputStream in = new DataInputStream(new BufferedInputStream(client.getInputStream()));
            while (true) {
                String[] words = new String[length(in)];
                for (int i = 0; i < words.length; i++) {
                    words[i] = new String(in.readNBytes(length(in)), StandardCharsets.ISO_8859_1);
                    in.skipNBytes(2);
                }
                Step step = steps.remove(String.join(" ", words));
                String reply = step == null ? "" : step.run();
                client.getOutputStream()
                        .write((reply.isEmpty() ? server.call(words) : reply).getBytes(StandardCharsets.ISO_8859_1));
            }
        } catch (IOException e) {
            // The client has left, or sees that the connection is lost.
        }
    }

    private static int length(DataInputStream in) throws IOException {
        in.skipNBytes(1);
        int length = 0;
        for (int digit = in.readByte(); digit != '\r'; digit = in.readByte()) {
            length = 10 * length + digit - '0';
        }
        in.skipNBytes(1);
        return length;
    }

    @Override
    public void close() throws IOException {
        listening.close();
    }
}
