package io.synap.bench.pubsub;

import io.synap.bench.LoopbackTestServer;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/** A minimal implementation of SUBSCRIBE, PUBLISH and PING, which can lose one delivery on purpose. Thread-safe. */
final class FakePubSubServer implements AutoCloseable {
    private final LoopbackTestServer listener = new LoopbackTestServer(50, this::serve);
    private final long fault;
    private final Map<String, List<Socket>> subscribers = new ConcurrentHashMap<>();
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final AtomicLong deliveries = new AtomicLong();

    /**
     * Loses the delivery with this number. With a negative number it closes the connection at that delivery; 0 disables
     * both.
     */
    FakePubSubServer(long fault) throws IOException {
        this.fault = fault;
        listener.start();
    }

    int port() {
        return listener.port();
    }

    long deliveries() {
        return deliveries.get();
    }

    private void serve(Socket socket) {
        sockets.add(socket);
        try (socket) {
            InputStream in = new BufferedInputStream(socket.getInputStream());
            for (List<String> words = LoopbackTestServer.command(in);
                    !words.isEmpty();
                    words = LoopbackTestServer.command(in)) {
                send(socket, answer(socket, words));
            }
        } catch (IOException e) {
            return;
        }
    }

    private String answer(Socket socket, List<String> words) throws IOException {
        return switch (words.getFirst()) {
            case "SUBSCRIBE" -> {
                StringBuilder confirmations = new StringBuilder();
                for (String channel : words.subList(1, words.size())) {
                    subscribers
                            .computeIfAbsent(channel, _ -> new CopyOnWriteArrayList<>())
                            .add(socket);
                    confirmations
                            .append("*3\r\n$9\r\nsubscribe\r\n")
                            .append(bulk(channel))
                            .append(":1\r\n");
                }
                yield confirmations.toString();
            }
            case "PUBLISH" -> {
                List<Socket> here = subscribers.getOrDefault(words.get(1), List.of());
                for (Socket subscriber : here) {
                    deliver(subscriber, "*3\r\n$7\r\nmessage\r\n" + bulk(words.get(1)) + bulk(words.get(2)));
                }
                yield ":" + here.size() + "\r\n";
            }
            default -> "*2\r\n$4\r\npong\r\n$0\r\n\r\n";
        };
    }

    private void deliver(Socket subscriber, String push) throws IOException {
        long number = deliveries.incrementAndGet();
        if (number == -fault) {
            close();
        } else if (number != fault) {
            send(subscriber, push);
        }
    }

    private static void send(Socket socket, String text) throws IOException {
        synchronized (socket) {
            socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
        }
    }

    private static String bulk(String word) {
        return "$" + word.length() + "\r\n" + word + "\r\n";
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
