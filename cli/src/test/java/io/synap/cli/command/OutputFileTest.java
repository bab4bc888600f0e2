package io.synap.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

final class OutputFileTest {
    @TempDir
    private Path folder;

    private static void write(Path file, String text) throws IOException {
        var _ = OutputFile.write(
                file,
                OutputFile.Access.OWNER,
                new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8))::transferTo);
    }

    private static Path descriptorOf(Path file) throws IOException {
        try (Stream<Path> all = Files.list(Path.of("/dev/fd"))) {
            for (Path each : all.toList()) {
                if (each.toFile().getCanonicalPath().equals(file.toFile().getCanonicalPath())) {
                    return each;
                }
            }
        }
        throw new AssertionError(file + " is not open");
    }

    @Test
    void overwrittenFileKeepsOwnerGroupAndMode() throws IOException {
        Path file = Files.writeString(folder.resolve("keys"), "previous");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        // Only root can give a file away, so other users check their own.
        if (Files.getAttribute(file, "unix:uid").equals(0)) {
            Files.setAttribute(file, "unix:uid", 15_500);
            Files.setAttribute(file, "unix:gid", 15_501);
        }
        Map<String, Object> before = Files.readAttributes(file, "unix:uid,gid,mode");

        write(file, "next");

        assertThat(file).hasContent("next");
        assertThat(Files.readAttributes(file, "unix:uid,gid,mode")).isEqualTo(before);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void writingToFileDescriptorPathAppendsInsteadOfReplacing() throws IOException {
        Path file = Files.writeString(folder.resolve("redirected"), "1");
        try (OutputStream shell = Files.newOutputStream(file, StandardOpenOption.APPEND)) {
            write(Files.createSymbolicLink(folder.resolve("stderr"), descriptorOf(file)), "2");
            shell.write('3');
        }
        assertThat(file).hasContent("123");
    }

    @Test
    void writingThroughADanglingSymlinkCreatesAFileThatOnlyItsOwnerCanRead() throws IOException {
        Path link = Files.createSymbolicLink(folder.resolve("link"), Path.of("target"));

        write(link, "secret");

        assertThat(folder.resolve("target")).hasContent("secret");
        assertThat(Files.getPosixFilePermissions(link)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    /** Tools such as rsnapshot keep earlier versions as hard links. */
    @Test
    void overwritingAFileLeavesOldContentInItsOtherHardLinks() throws IOException {
        Path file = Files.writeString(folder.resolve("keys"), "previous");
        Path archived = Files.createLink(folder.resolve("archived"), file);

        write(file, "next");

        assertThat(file).hasContent("next");
        assertThat(archived).hasContent("previous");
    }
}
