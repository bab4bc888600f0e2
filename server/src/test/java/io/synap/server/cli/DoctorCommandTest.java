package io.synap.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

final class DoctorCommandTest {
    @TempDir
    private Path folder;

    private static int examine(Path data) {
        return new CommandLine(new RootCliCommand()).execute("doctor", "--data", data.toString());
    }

    @Test
    void checkingAnEmptyDataDirectorySucceedsAndCreatesNoFiles() {
        assertThat(examine(folder)).isEqualTo(ServerExitCodes.OK);
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void repairRejectsDirectoryWithOnlyUnrelatedFiles() throws IOException {
        Path letter = Files.writeString(folder.resolve("letter.txt"), "Dear Ann");

        int code = new CommandLine(new RootCliCommand())
                .setExecutionExceptionHandler((failure, line, parsed) -> ServerExitCodes.FAILED)
                .execute("doctor", "--repair", "--data", folder.toString());

        assertThat(code).isEqualTo(ServerExitCodes.FAILED);
        assertThat(folder.toFile().list()).containsExactly(letter.getFileName().toString());
    }

    @Test
    void archiveInPlaceOfAFolderIsNamedAsSuch() throws IOException {
        String archive =
                Files.writeString(folder.resolve("monday.tar.gz"), "packed").toString();
        List<String> messages = new ArrayList<>();
        CommandLine commands = new CommandLine(new RootCliCommand()).setExecutionExceptionHandler((failure, _, _) -> {
            messages.add(failure.getMessage());
            return ServerExitCodes.FAILED;
        });

        commands.execute("doctor", "--data", archive);
        commands.execute("restore", archive, "--data", folder.resolve("copy").toString());

        assertThat(messages).hasSize(2).allMatch(message -> message.endsWith("unpack it first."));
    }

    @Test
    void missingDirectoryFailsAndIsNotCreated() {
        Path absent = folder.resolve("absent");
        assertThat(examine(absent)).isNotEqualTo(ServerExitCodes.OK);
        assertThat(absent).doesNotExist();
    }
}
