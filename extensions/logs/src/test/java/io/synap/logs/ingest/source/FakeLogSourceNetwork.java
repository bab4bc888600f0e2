package io.synap.logs.ingest.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** A resolver and a client that send nothing: they answer what a test has set. */
final class FakeLogSourceNetwork implements LogSourceTransport {
    record Get(InetAddress address, Map<String, String> headers, long from) {}

    final List<Get> requests = new ArrayList<>();
    List<String> addresses = List.of("192.0.2.7");
    int status = 200;
    Map<String, String> answerHeaders = Map.of();
    String body = "";
    int openFiles;
    Consumer<InputStream> connections = _ -> {};

    @Override
    public Port listenTcp(String host, int port, Consumer<InputStream> receiver) {
        connections = receiver;
        return new Port() {
            @Override
            public long droppedCount() {
                return 0;
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public Port listenUdp(String host, int port, BiConsumer<InetAddress, byte[]> receiver) throws IOException {
        throw new IOException("it has no sockets");
    }

    @Override
    public List<InetAddress> resolve(URI url) {
        return addresses.stream().map(InetAddress::ofLiteral).toList();
    }

    @Override
    public CompletableFuture<Response> get(
            URI url, List<InetAddress> checked, Map<String, String> headers, long from, int bytesMax) {
        requests.add(new Get(checked.getFirst(), headers, from));
        int end = (int) Math.min(body.length(), from + bytesMax);
        byte[] part = body.substring((int) Math.min(from, end), end).getBytes(UTF_8);
        return CompletableFuture.completedFuture(
                new Response(status, answerHeaders, ByteBuffer.wrap(part), end < body.length()));
    }

    @Override
    public Runnable reserveFile() {
        openFiles++;
        return () -> openFiles--;
    }
}
