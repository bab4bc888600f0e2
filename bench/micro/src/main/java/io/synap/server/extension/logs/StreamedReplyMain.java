package io.synap.server.extension.logs;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.synap.extension.command.ExtensionReply;
import io.synap.logs.descriptor.LogExportDescriptors;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.StubLogCommand;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Map;

/** Measures the throughput of an HTTP response of 1,000 MiB that its handler writes while it is sent. */
final class StreamedReplyMain {
    private StreamedReplyMain() {}

    public static void main(String[] arguments) throws IOException {
        StubLogCommand command = StubLogCommand.of("GET", LogExportDescriptors.EXPORT_ANALYSIS_HTML);
        byte[] megabyte = new byte[1 << 20];
        ExtensionReply.Writer writer = out -> {
            for (int i = 0; i < 1000; i++) {
                out.write(megabyte);
            }
        };
        try (LogServerFixture server = LogServerFixture.start();
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            command.answers(
                    server, _ -> new ExtensionReply.Stream(0, Map.of("Content-Type", "text/event-stream"), writer));
            socket.setSoTimeout(60_000);
            String request = "GET " + command.path() + " HTTP/1.0\r\nHost: localhost\r\n\r\n";
            long start = System.nanoTime();
            socket.getOutputStream().write(request.getBytes(US_ASCII));
            long bytes = socket.getInputStream().transferTo(OutputStream.nullOutputStream());
            System.out.printf("%d MiB at %d MB/s%n", bytes >> 20, bytes * 1000 / (System.nanoTime() - start));
        }
    }
}
