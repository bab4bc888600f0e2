package io.synap.logs.ingest.upload;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.logs.parse.LogFileReader;
import io.synap.protocol.text.TextEncoding;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.net.SocketTimeoutException;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipException;
import org.junit.jupiter.api.Test;

class UploadedLogTextTest {
    private static List<String> lines(byte[] file) throws IOException {
        return lines(file, "");
    }

    private static List<String> lines(byte[] file, String encoding) throws IOException {
        try (UploadedLogText text = new UploadedLogText(new ByteArrayInputStream(file), 100_000)) {
            LogFileReader reader = text.lines(TextEncoding.named(encoding)::toUtf8);
            List<String> lines = new ArrayList<>();
            for (String line = reader.next(); line != null; line = reader.next()) {
                lines.add(line);
            }
            return lines;
        }
    }

    private static byte[] gzip(byte[] content) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(bytes)) {
            out.write(content);
        }
        return bytes.toByteArray();
    }

    @Test
    void utf8Latin1AndUtf16UploadsAreDecodedWhetherPlainOrGzipped() throws IOException {
        for (Charset each : List.of(UTF_8, ISO_8859_1, UTF_16, UTF_16LE, UTF_16BE)) {
            byte[] file = "MZ grün\n\u001b[31mred\u001b[0m\n".getBytes(each);
            assertThat(lines(file, each.name())).containsExactly("MZ grün", "red");
            assertThat(lines(gzip(file), each.name())).containsExactly("MZ grün", "red");
        }
        assertThat(lines("ошибка диска\n".getBytes(UTF_16))).containsExactly("ошибка диска");
    }

    @Test
    void logWithRunsOfNulBytesIsNotRejectedAsBinary() throws IOException {
        assertThat(lines(("\0".repeat(20_001) + "first\n").getBytes(UTF_8))).containsExactly("first");
        assertThat(lines(("first\n" + "\0".repeat(3000) + "second\n").getBytes(UTF_8)))
                .containsExactly("first", "second");
    }

    @Test
    void nonTextUploadIsRejectedWithItsDetectedType() throws IOException {
        byte[] random = new byte[4000];
        new Random(1).nextBytes(random);
        byte[] tar = ("app.log" + "\0".repeat(250) + "ustar\0" + "text\n".repeat(2000)).getBytes(UTF_8);
        byte[] twice = gzip(gzip("text".getBytes(UTF_8)));

        assertThatThrownBy(() -> lines("first line\n".getBytes(UTF_16LE)))
                .hasMessageContaining("UTF-16 without a byte order mark");
        assertThatThrownBy(() -> lines(random)).hasMessageContaining("is binary");
        assertThatThrownBy(() -> lines(new byte[8192])).hasMessageContaining("is binary");
        assertThatThrownBy(() -> lines("%PDF-1.7\n".getBytes(UTF_8))).hasMessageContaining("a PDF document");
        assertThatThrownBy(() -> lines(gzip(tar))).hasMessageContaining("a tar archive");
        assertThatThrownBy(() -> lines(twice)).hasMessageContaining("more than once");
        assertThatThrownBy(() -> lines(new byte[0])).hasMessageContaining("empty");
    }

    @Test
    void gzipBombIsRejectedByCompressionRatio() throws IOException {
        byte[] member = gzip(new byte[1 << 20]);
        ByteArrayOutputStream bomb = new ByteArrayOutputStream();
        for (int i = 0; i < 200; i++) {
            bomb.write(member);
        }

        try (InputStream in = LimitedInputStream.gunzip(new ByteArrayInputStream(bomb.toByteArray()), 1 << 30)) {
            assertThatThrownBy(() -> in.transferTo(OutputStream.nullOutputStream()))
                    .hasMessageContaining("250 times");
        }
    }

    @Test
    void ioErrorBetweenGzipMembersIsNotTreatedAsEof() throws IOException {
        InputStream stalled = new InputStream() {
            @Override
            public int read() throws IOException {
                throw new SocketTimeoutException("stalled");
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                return read();
            }
        };
        InputStream body = new SequenceInputStream(new ByteArrayInputStream(gzip("first\n".getBytes(UTF_8))), stalled);
        try (InputStream in = LimitedInputStream.gunzip(body, 1000)) {
            assertThatThrownBy(in::readAllBytes).isInstanceOf(SocketTimeoutException.class);
        }
    }

    @Test
    void corruptHeaderOfSecondGzipMemberIsNotTreatedAsEof() throws IOException {
        byte[] member = gzip("first\n".getBytes(UTF_8));
        byte[] file = Arrays.copyOf(member, 2 * member.length);
        System.arraycopy(member, 0, file, member.length, member.length);
        assertThat(lines(file)).hasSize(2);

        file[member.length + 1]++;
        assertThatThrownBy(() -> lines(file)).isInstanceOf(ZipException.class);
    }

    @Test
    void multiMemberGzipIsDecodedForAnyReadSize() throws IOException {
        byte[] content = new byte[40_000];
        new Random(1).nextBytes(content);
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        file.writeBytes(gzip(Arrays.copyOf(content, 100)));
        file.writeBytes(gzip(Arrays.copyOfRange(content, 100, content.length)));

        for (int packetBytes : new int[] {1, 7, Integer.MAX_VALUE}) {
            InputStream body = new ByteArrayInputStream(file.toByteArray()) {
                @Override
                public synchronized int read(byte[] into, int offset, int length) {
                    return super.read(into, offset, Math.min(length, packetBytes));
                }
            };
            try (InputStream in = LimitedInputStream.gunzip(body, 100_000)) {
                assertThat(in.readAllBytes()).isEqualTo(content);
            }
        }
    }

    @Test
    void uploadSizeLimitAppliesToDecompressedBytes() throws IOException {
        assertThat(lines(gzip("line\n".repeat(20_000).getBytes(UTF_8)))).hasSize(20_000);
        assertThatThrownBy(() -> lines(gzip("line\n".repeat(20_001).getBytes(UTF_8))))
                .hasMessageContaining("logs.upload_bytes_max");
        assertThatThrownBy(() -> lines(gzip(new byte[200_000]))).hasMessageContaining("logs.upload_bytes_max");
    }
}
