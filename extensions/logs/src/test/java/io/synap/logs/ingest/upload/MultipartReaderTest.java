package io.synap.logs.ingest.upload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MultipartReaderTest {
    private static final String TYPE = "multipart/form-data; charset=utf-8; boundary=\"a b\"";

    private static String part(String parameters, String content) {
        return "--a b\r\nContent-Disposition: form-data; " + parameters + "\r\n\r\n" + content + "\r\n";
    }

    /** Parses the body in chunks of the given size and returns the file contents by file name. */
    private static Map<String, String> files(String body, int pieceBytes) throws IOException {
        MultipartReader form = new MultipartReader(
                new ByteArrayInputStream(body.getBytes(UTF_8)) {
                    @Override
                    public synchronized int read(byte[] into, int offset, int length) {
                        return super.read(into, offset, Math.min(length, pieceBytes));
                    }
                },
                TYPE);
        Map<String, String> files = new HashMap<>();
        for (Optional<String> name = form.nextFile(); name.isPresent(); name = form.nextFile()) {
            files.put(name.get(), new String(form.readAllBytes(), UTF_8));
        }
        return files;
    }

    @Test
    void extractsFilePartsForAnyChunkSize() throws IOException {
        String nearly = "one\r\n--a\r\n--a c\r\r\n-\n--a b\r\n".repeat(3000);
        String body = "preamble\r\n" + part("name=\"note\"", "no file")
                + part("name=\"x; filename=no\"; filename=\"grün; %221.log\"", nearly)
                + part("name=\"unused\"; filename=\"\"", "")
                + part("name=file", "two") + "--a b--";

        for (int pieceBytes : new int[] {1, 2, 7, 8, 4096, Integer.MAX_VALUE}) {
            assertThat(files(body, pieceBytes)).isEqualTo(Map.of("grün; \"1.log", nearly, "", "two"));
        }
    }

    @Test
    void multipartBodyTruncatedBeforeItsClosingBoundaryIsRejected() {
        String body = part("name=file", "one") + "--a b--";
        for (int length = 0; length < body.length(); length++) {
            String start = body.substring(0, length);
            assertThatThrownBy(() -> files(start, 5)).hasMessageContaining("ends before its last boundary");
        }
    }

    @Test
    void rejectsOversizedHeadersTooManyPartsAndMissingBoundary() {
        assertThatThrownBy(() -> files(part("name=" + "x".repeat(9000), ""), 4096))
                .hasMessageContaining("more than 8192 bytes");
        assertThatThrownBy(() -> files(part("name=x", "").repeat(200), 4096))
                .hasMessageContaining("more than 100 parts");
        assertThatThrownBy(() -> new MultipartReader(InputStream.nullInputStream(), "multipart/form-data"))
                .hasMessageContaining("no boundary");
    }
}
