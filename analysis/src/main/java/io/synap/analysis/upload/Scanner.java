package io.synap.analysis.upload;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Scans a file with a program or an ICAP service (RFC 3507). Thread-safe.
 *
 * @param command for {@code sh}; empty for none
 * @param icap a URL; empty for none
 * @param timeMax for each of them, and one more second for each megabyte
 */
record Scanner(String command, String icap, Duration timeMax) {
    private static final Logger LOG = LoggerFactory.getLogger(Scanner.class);
    private static final int ICAP_PORT = 1344;
    private static final int CHUNK_BYTES = 64 << 10;
    private static final int HEAD_BYTES_MAX = 16 << 10;
    private static final int REASON_BYTES_MAX = 200;
    /** As that of ClamAV. A higher status is a failure. */
    private static final int EXIT_REFUSED = 1;

    private static final Pattern STATUS = Pattern.compile("^ICAP/1\\.\\d (\\d{3})");
    private static final Pattern HTTP_OK = Pattern.compile("HTTP/1\\.\\d 200");
    private static final Pattern FINDING =
            Pattern.compile("(?im)^X-(?:Infection-Found|Virus-ID|Virus-Name|Violations-Found): *(.{0,200})");

    boolean isConfigured() {
        return !command.isEmpty() || !icap.isEmpty();
    }

    /** @throws SynapException FILE_REFUSED; OVERLOADED if a scanner has failed or has not answered in time */
    void check(Spool file) {
        try {
            long millis = timeMax.plusSeconds(file.bytes() >> 20).toMillis();
            if (!command.isEmpty()) {
                run(file, millis);
            }
            if (!icap.isEmpty()) {
                ask(file, millis);
            }
        } catch (TimeoutException late) {
            throw failed("has not answered in time", late);
        } catch (IOException | ExecutionException | IllegalArgumentException failure) {
            throw failed("has failed", failure);
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new SynapException(ErrorCode.SHUTTING_DOWN, "the server has stopped during the scan");
        }
    }

    private static SynapException failed(String what, Exception cause) {
        LOG.warn("an upload is refused, because the scanner {}: {}", what, cause.toString());
        return new SynapException(ErrorCode.OVERLOADED, "the file is refused, because the scanner " + what);
    }

    private static SynapException refused(String reason) {
        return new SynapException(
                ErrorCode.FILE_REFUSED, "the scanner has refused the file" + (reason.isEmpty() ? "" : ": " + reason));
    }

    private void run(Spool file, long millis)
            throws IOException, InterruptedException, ExecutionException, TimeoutException {
        ProcessBuilder builder = new ProcessBuilder("/bin/sh", "-c", command).redirectErrorStream(true);
        // The server's settings can contain secrets.
        builder.environment().keySet().removeIf(name -> name.startsWith("SYNAP_"));
        Process process = builder.start();
        try {
            send(() -> {
                try (OutputStream out = process.getOutputStream()) {
                    return file.open().transferTo(out);
                }
            });
            FutureTask<String> output = background(() -> {
                try (InputStream in = process.getInputStream()) {
                    String start = new String(in.readNBytes(REASON_BYTES_MAX), UTF_8);
                    in.transferTo(OutputStream.nullOutputStream());
                    process.waitFor();
                    return start.lines().findFirst().orElse("").replaceAll("\\p{Cntrl}", " ");
                }
            });
            String reason = output.get(millis, TimeUnit.MILLISECONDS);
            if (process.exitValue() == EXIT_REFUSED) {
                throw refused(reason);
            }
            if (process.exitValue() != 0) {
                throw new IOException("exit status " + process.exitValue() + ": " + reason);
            }
        } finally {
            // By the handles: Process.destroy would wait for the thread that writes.
            List<ProcessHandle> children =
                    process.isAlive() ? process.descendants().toList() : List.of();
            process.toHandle().destroyForcibly();
            children.forEach(ProcessHandle::destroyForcibly);
        }
    }

    private void ask(Spool file, long millis)
            throws IOException, InterruptedException, ExecutionException, TimeoutException {
        URI url = URI.create(icap);
        try (Socket socket = new Socket()) {
            FutureTask<Optional<String>> refusal = background(() -> {
                socket.connect(new InetSocketAddress(url.getHost(), url.getPort() < 0 ? ICAP_PORT : url.getPort()));
                send(() -> writeRequest(url, file, socket.getOutputStream()));
                return readRefusal(new BufferedInputStream(socket.getInputStream()), file);
            });
            Optional<String> reason = refusal.get(millis, TimeUnit.MILLISECONDS);
            if (reason.isPresent()) {
                throw refused(reason.get());
            }
        }
    }

    /** Some services keep the connection open, so it reads no further than the verdict needs. */
    private static Optional<String> readRefusal(InputStream in, Spool file) throws IOException {
        String head = readUntil("\r\n\r\n", in);
        Matcher status = STATUS.matcher(head);
        Matcher finding = FINDING.matcher(head);
        if (finding.find()) {
            return Optional.of(finding.group(1).replaceAll("\\p{Cntrl}", " "));
        }
        boolean isAccepted = switch (status.find() ? status.group(1) : "") {
            case "204" -> true;
            case "200" -> head.contains("res-body=") && returnsUnchanged(in, file);
            case "201", "403" -> false;
            default ->
                throw new IOException(
                        "the answer is " + head.lines().findFirst().orElse(""));
        };
        return isAccepted ? Optional.empty() : Optional.of("");
    }

    /** A service need not answer 204; it can also send the file back. */
    private static boolean returnsUnchanged(InputStream in, Spool file) throws IOException {
        if (!HTTP_OK.matcher(readUntil("\r\n\r\n", in)).lookingAt()) {
            return false;
        }
        InputStream sent = file.open();
        while (true) {
            long left = Long.parseUnsignedLong(
                    readUntil("\r\n", in).split(";", -1)[0].strip(), 16);
            if (left <= 0) {
                return sent.read() < 0;
            }
            for (; left > 0; left -= CHUNK_BYTES) {
                int length = (int) Math.min(left, CHUNK_BYTES);
                byte[] expected = sent.readNBytes(length);
                if (expected.length < length || !Arrays.equals(expected, in.readNBytes(length))) {
                    return false;
                }
            }
            in.skipNBytes(2);
        }
    }

    private static long writeRequest(URI url, Spool file, OutputStream socket) throws IOException {
        String request = "GET /upload.log HTTP/1.1\r\nHost: synap\r\n\r\n";
        String response = "HTTP/1.1 200 OK\r\nContent-Type: application/octet-stream\r\nContent-Length: " + file.bytes()
                + "\r\n\r\n";
        OutputStream out = new BufferedOutputStream(socket);
        out.write(("RESPMOD " + url.toASCIIString() + " ICAP/1.0\r\nHost: " + url.getHost()
                        + "\r\nAllow: 204\r\nConnection: close\r\nEncapsulated: req-hdr=0, res-hdr=" + request.length()
                        + ", res-body=" + (request.length() + response.length()) + "\r\n\r\n" + request + response)
                .getBytes(US_ASCII));
        InputStream in = file.open();
        byte[] chunk;
        do {
            chunk = in.readNBytes(CHUNK_BYTES);
            out.write((Integer.toHexString(chunk.length) + "\r\n").getBytes(US_ASCII));
            out.write(chunk);
            out.write("\r\n".getBytes(US_ASCII));
        } while (chunk.length > 0);
        out.flush();
        return file.bytes();
    }

    private static String readUntil(String end, InputStream in) throws IOException {
        StringBuilder text = new StringBuilder();
        while (text.indexOf(end, text.length() - end.length()) < 0) {
            int next = in.read();
            if (next < 0 || text.length() == HEAD_BYTES_MAX) {
                throw new EOFException("a header of the answer has no end");
            }
            text.append((char) next);
        }
        return text.toString();
    }

    /** A scanner may answer before it has read everything, so only its answer counts, and not whether this succeeds. */
    private static void send(Callable<Long> writer) {
        var _ = background(writer);
    }

    /** On a platform thread, because pipes block the carrier of a virtual one. */
    private static <T> FutureTask<T> background(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        Thread.ofPlatform().name("synap-logs-scan").daemon().start(task);
        return task;
    }
}
