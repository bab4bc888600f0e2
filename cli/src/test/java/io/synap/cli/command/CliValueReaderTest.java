package io.synap.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CliValueReaderTest {
    private final InputStream in = new ByteArrayInputStream(new byte[] {0, -1, 7});

    @TempDir
    Path folder;

    @Test
    void readsValueFromLiteralFileOrStdin() throws IOException {
        Path file = Files.write(folder.resolve("value"), new byte[] {9, 10});
        assertThat(CliValueReader.read("häns", in)).isEqualTo("häns".getBytes(StandardCharsets.UTF_8));
        assertThat(CliValueReader.read("@" + file, in)).containsExactly(9, 10);
        assertThat(CliValueReader.read("@@home", in))
                .asString(StandardCharsets.UTF_8)
                .isEqualTo("@home");
        assertThat(CliValueReader.read("-", in)).containsExactly(0, -1, 7);
    }

    @Test
    void missingFileErrorNamesTheFile() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> CliValueReader.read("@" + folder.resolve("none"), in))
                .withMessageContaining("none")
                .withMessageContaining("@@");
    }

    @Test
    void validBase64ArgumentIsDecodedAndInvalidBase64IsRejected() {
        assertThat(CliValueReader.readBase64("/wAB", in)).containsExactly(-1, 0, 1);
        assertThatIllegalArgumentException().isThrownBy(() -> CliValueReader.readBase64("not base64!", in));
    }
}
