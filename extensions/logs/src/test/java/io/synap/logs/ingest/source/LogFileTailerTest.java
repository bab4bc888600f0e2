package io.synap.logs.ingest.source;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.TextEncoding;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class LogFileTailerTest {
    private final FakeLogSourceSink project = new FakeLogSourceSink();
    private final FakeLogSourceNetwork network = new FakeLogSourceNetwork();
    private final Path root;
    private final Path folder;
    private @Nullable LogFileTailer follower;
    private String name = "app.log";
    private boolean fromEnd;
    /**
     * The simulated time. It is also used as the modification time of files, so that their order does not depend on
     * test speed.
     */
    private long nowMillis = 1_000_000;

    LogFileTailerTest(@TempDir Path root) throws IOException {
        this.root = root;
        folder = Files.createDirectory(root.resolve("logs"));
    }

    @AfterEach
    void stop() {
        if (follower != null) {
            follower.close();
            follower = null;
        }
        assertThat(network.openFiles).isZero();
    }

    private LogFileTailer follow() throws IOException {
        if (follower == null) {
            LogFileFinder files = new LogFileFinder(
                    folder.resolve(name), FakeLogSourceSink.allowing(List.of(folder), List.of()), network);
            InstantSource clock = () -> Instant.ofEpochMilli(nowMillis);
            follower = new LogFileTailer(
                    files,
                    fromEnd,
                    TextEncoding.UTF_8,
                    project,
                    new LogSourceHeapBudget(),
                    clock.withZone(ZoneOffset.UTC),
                    () -> 1);
        }
        while (follower.step() == 0) {
            nowMillis++;
        }
        return follower;
    }

    private void append(String file, String text) throws IOException {
        append(file, text.getBytes(UTF_8));
    }

    private void append(String file, byte[] bytes) throws IOException {
        Path path = Files.write(folder.resolve(file), bytes, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        Files.setLastModifiedTime(path, FileTime.fromMillis(++nowMillis));
    }

    /** Rotates the log like logrotate, with copytruncate or by renaming. */
    private void rotate(boolean byCopy) throws IOException {
        int count = 0;
        while (Files.exists(folder.resolve("app.log." + (count + 1)))) {
            count++;
        }
        for (int i = count; i > 0; i--) {
            Files.move(folder.resolve("app.log." + i), folder.resolve("app.log." + (i + 1)));
        }
        if (byCopy) {
            append("app.log.1", Files.readAllBytes(folder.resolve("app.log")));
        } else {
            Files.move(folder.resolve("app.log"), folder.resolve("app.log.1"));
        }
        Files.write(folder.resolve("app.log"), new byte[0]);
        append("app.log", "");
    }

    @Test
    void tailerWaitsForMissingFileAndReadsOnlyCompleteLines() throws IOException {
        fromEnd = true;
        assertThat(follow().status().reason()).contains("does not exist");
        append("app.log", "one\r\ntw");
        assertThat(follow().status()).isEqualTo(LogSourceStatus.RUNNING);
        assertThat(project.texts).containsExactly("one");

        stop();
        append("app.log", "o\n");
        follow();

        assertThat(project.texts).containsExactly("one", "two");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 100_000})
    void tailFromEndStartsAfterLastCompleteLine(int lines) throws IOException {
        append("app.log.1", "rotated\n");
        append("app.log", "old\n".repeat(lines) + "ha");
        fromEnd = true;
        follow();
        stop();
        append("app.log", "lf\n");
        rotate(false);
        follow();

        assertThat(project.texts).containsExactly("half");
    }

    @Test
    void linesAppendedToTheOldFileAfterLogRotationAreStillRead() throws IOException {
        append("app.log", "one\n");
        follow();
        rotate(false);
        follow();
        append("app.log.1", "two\nunfinished");
        append("app.log", "three\n");
        Files.delete(folder.resolve("app.log.1"));
        follow();
        assertThat(network.openFiles).isEqualTo(2);

        nowMillis += LogFileTailer.LINGER_MILLIS;
        follow();

        assertThat(project.texts).containsExactly("one", "two", "three", "unfinished");
        assertThat(network.openFiles).isEqualTo(1);
    }

    @Test
    void runOfNulBytesEndsTheLineWithoutLosingLaterLines() throws IOException {
        append("app.log", "torn" + "\0".repeat(70_000) + "after the crash\n");
        follow();

        assertThat(project.texts).containsExactly("torn", "after the crash");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rotationLosesNoLinesEvenIfEveryFileStartsWithNulBytes(boolean readsTheEmptyFile) throws IOException {
        append("app.log", "\0".repeat(1000) + "one\n");
        follow();
        rotate(true);
        if (readsTheEmptyFile) {
            follow();
        }
        append("app.log", "\0".repeat(1004) + "two\n");
        rotate(true);
        append("app.log", "\0".repeat(1008) + "three\n");
        follow();

        assertThat(project.texts).containsExactly("one", "two", "three");
    }

    @Test
    void copytruncateIsDetectedEvenIfOnlyLeadingNulBytesWereReadSoFar() throws IOException {
        append("app.log", "\0".repeat(1000) + "on");
        follow();
        append("app.log", "e\n");
        rotate(true);
        append("app.log", "\0".repeat(1004) + "two\n");
        follow();

        assertThat(project.texts).containsExactly("one", "two");
    }

    @Test
    void readingInTheMiddleOfACopytruncateRotationDuplicatesNoLines() throws IOException {
        append("app.log", "\0".repeat(1000) + "one\n");
        follow();
        append("app.log.1", Files.readAllBytes(folder.resolve("app.log")));
        append("app.log", "two\n");
        follow();
        Files.writeString(folder.resolve("app.log"), "\0".repeat(1008) + "three\n");
        follow();

        assertThat(project.texts).containsExactly("one", "two", "three");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rotationLosesNoLinesEvenIfEveryFileStartsWithTheSameLongHeader(boolean byCopy) throws IOException {
        String title = "=".repeat(LogFileCursor.CHECKSUM_WINDOW_BYTES);
        append("app.log", title + "\nthe longest\n");
        follow();
        stop();
        for (String each : List.of("short", "last")) {
            rotate(byCopy);
            append("app.log", title + "\n" + each + "\n");
        }
        follow();

        assertThat(project.texts).containsExactly(title, "the longest", title, "short", title, "last");
    }

    @Test
    void aFileThatIsOverwrittenWithMoreTextIsReadFromItsStart() throws IOException {
        append("app.log", "one\n");
        follow();
        Files.writeString(folder.resolve("app.log"), "a longer line\n");
        follow();
        // A writer that keeps its offset leaves a hole.
        Files.writeString(folder.resolve("app.log"), "\0".repeat(200_000) + "after the hole\n");
        follow();

        assertThat(project.texts).containsExactly("one", "a longer line", "after the hole");
    }

    @Test
    void appendedCsvRowsExceedingOneIngestBatchAreAllRead() throws IOException {
        // Each row repeats the names, in which JSON needs six characters for a control character.
        append("app.log", "message" + (",a" + "\1".repeat(126) + "z").repeat(20) + "\n");
        follow();
        append("app.log", ("m" + ",1".repeat(20) + "\n").repeat(700));
        follow();
        int whileInPlace = project.texts.size();

        append("app.log", ("m" + ",1".repeat(20) + "\n").repeat(1_100));
        rotate(false);
        follow();
        nowMillis += 1_000_000;
        follow();

        assertThat(List.of(whileInPlace, project.texts.size())).containsExactly(700, 1_800);
    }

    @ParameterizedTest
    @CsvSource({"false,false", "true,false", "true,true"})
    void noLineIsLostOrRepeatedThroughRotationsRestartsAndFailedCommits(boolean byCopy, boolean keepsOffset)
            throws IOException {
        long seed = Long.getLong("synap.seed", System.nanoTime());
        Random random = new Random(seed);
        List<String> written = new ArrayList<>();
        int offset = 0;
        append("app.log", "");
        follow();
        for (int i = 0; i < 150; i++) {
            switch (random.nextInt(12)) {
                case 0 -> rotate(byCopy);
                case 1 -> stop();
                case 2 ->
                    project.next = random.nextBoolean()
                            ? FakeLogSourceSink.Failure.BEFORE_STORING
                            : FakeLogSourceSink.Failure.AFTER_STORING;
                case 3 -> nowMillis += LogFileTailer.LINGER_MILLIS;
                case 4, 5, 6 -> followUnlessItFails();
                default -> {
                    written.add("line " + i);
                    String line = written.getLast() + " ".repeat(random.nextInt(300)) + "\n";
                    int hole = keepsOffset && Files.size(folder.resolve("app.log")) == 0 ? offset : 0;
                    append("app.log", "\0".repeat(hole) + line);
                    offset += line.length();
                }
            }
        }
        project.next = FakeLogSourceSink.Failure.NONE;
        follow();

        assertThat(project.texts).as("seed %d", seed).map(String::strip).isEqualTo(written);
    }

    private void followUnlessItFails() throws IOException {
        try {
            follow();
        } catch (SynapException e) {
            assertThat(e.code()).isEqualTo(ErrorCode.DURABILITY_UNKNOWN);
        }
    }

    @Test
    void longLineIsReadInPartsAlsoAcrossARestart() throws IOException {
        String start = "x" + "€".repeat(500_000);
        append("app.log", start);
        follow();
        stop();
        append("app.log", "rest\n" + "\n".repeat(LogFileCursor.LINES_MAX) + "last\n");
        follow();

        int parts = 23;
        assertThat(project.texts).hasSize(parts + LogFileCursor.LINES_MAX + 1).endsWith("last");
        assertThat(String.join("", project.texts.subList(0, parts))).isEqualTo(start + "rest");
        assertThat(project.problems).isEmpty();
    }

    @Test
    void detectedEncodingIsKeptForLinesAppendedAfterRestart() throws IOException {
        append("app.log", "\uFEFFone\r\n".getBytes(UTF_16LE));
        follow();
        stop();
        byte[] later = "\u4E0A\u6D77\r\n".getBytes(UTF_16LE);
        append("app.log", Arrays.copyOf(later, 7));
        follow();
        append("app.log", new byte[] {0});
        follow();

        assertThat(project.texts).containsExactly("one", "\u4E0A\u6D77");
    }

    @Test
    void tailingPausesWhileIngestBacklogIsFullAndResumesAfterwards() throws IOException {
        project.backlogFull = true;
        append("app.log", "one\n");
        assertThat(follow().status()).isEqualTo(LogSourceStatus.BACKLOG_FULL);
        assertThat(project.texts).isEmpty();

        project.backlogFull = false;
        follow();

        assertThat(project.texts).containsExactly("one");
    }

    @Test
    void globPatternSkipsSymlinksThatPointOutsideTheAllowedDirectories() throws IOException {
        name = "*.log";
        append("a.log", "a1\n");
        append("notes.txt", "no\n");
        follow();
        Files.createSymbolicLink(folder.resolve("link.log"), Files.writeString(root.resolve("outside"), "no\n"));
        append("b.log", "b1\n");
        append("a.log", "a2\n");

        assertThat(follow().status().reason()).contains("link.log", "logs.allowed_folders");
        assertThat(project.texts).containsExactly("a1", "a2", "b1");
    }

    @Test
    void newestFileIsStillTailedWhenMoreFilesMatchThanCanBeKeptOpen() throws IOException {
        name = "app-*.log";
        List<String> written = new ArrayList<>();
        for (int day = 0; day < LogFileFinder.FILES_MAX + 5; day++) {
            nowMillis += LogFileTailer.LINGER_MILLIS;
            written.add("day " + day);
            append("app-" + day + ".log", written.getLast() + "\n");
            if (day == 0 || day >= LogFileFinder.FILES_MAX - 1) {
                assertThat(follow().status().isFailing()).isFalse();
                assertThat(project.texts).isEqualTo(written);
            }
        }
        assertThat(network.openFiles).isLessThanOrEqualTo(LogFileFinder.FILES_MAX + 1);
    }

    @Test
    void noLineIsLostOrDuplicatedWhenActiveFilesExceedFileLimit() throws IOException {
        name = "*.log";
        for (int round = 0; round < 3; round++) {
            for (int file = 0; file < 3 * LogFileFinder.FILES_MAX; file++) {
                append(file + ".log", round + " of " + file + "\n");
                if (file % LogFileFinder.FILES_MAX == LogFileFinder.FILES_MAX - 1) {
                    nowMillis += LogFileTailer.LINGER_MILLIS;
                    follow();
                }
            }
        }
        assertThat(project.texts).doesNotHaveDuplicates().hasSize(9 * LogFileFinder.FILES_MAX);
        assertThat(follow().status().reason()).contains("only the newest 100 files");
    }

    @ParameterizedTest
    @EnumSource(FakeLogSourceSink.Failure.class)
    void displacedFileResumesAtItsPositionAfterARestart(FakeLogSourceSink.Failure failure) throws IOException {
        name = "*.log";
        append("old.log", "one\ntwo");
        follow();
        for (int file = 0; file < LogFileFinder.FILES_MAX; file++) {
            append(file + ".log", "other\n");
        }
        follow();
        // After the linger time, the tailer commits the unfinished line and closes the file.
        nowMillis += LogFileTailer.LINGER_MILLIS;
        project.next = failure;
        if (failure != FakeLogSourceSink.Failure.NONE) {
            assertThatThrownBy(this::follow).isInstanceOf(SynapException.class);
        }
        for (int poll = 0; poll < 3; poll++) {
            follow();
            nowMillis += LogFileTailer.LINGER_MILLIS;
        }
        assertThat(network.openFiles).isEqualTo(LogFileFinder.FILES_MAX);

        stop();
        append("old.log", "three\n");
        follow();

        assertThat(project.texts).filteredOn(text -> !text.equals("other")).containsExactly("one", "two", "three");
    }

    @Test
    void displacedEnvelopeThatGrowsIsNotReadAgain() throws IOException {
        name = "*.log";
        append("old.log", "{\"logs\":[{\"msg\":\"one\"}],\"count\":1}");
        follow();
        for (int file = 0; file < LogFileFinder.FILES_MAX; file++) {
            append(file + ".log", "other\n");
        }
        for (int poll = 0; poll < 4; poll++) {
            follow();
            nowMillis += LogFileTailer.LINGER_MILLIS;
        }
        assertThat(network.openFiles).isEqualTo(LogFileFinder.FILES_MAX);

        stop();
        Files.writeString(folder.resolve("old.log"), "{\"logs\":[{\"msg\":\"one\"},{\"msg\":\"two\"}],\"count\":2}");
        follow();

        assertThat(project.texts)
                .filteredOn(text -> !text.equals("other"))
                .containsExactly("{\"msg\":\"one\"}", "{\"msg\":\"two\"}");
    }

    @Test
    void everyDisplacedFileThatStillExistsIsRemembered() throws IOException {
        name = "*.log";
        append("old.log", "one\n");
        follow();
        int files = 13 * LogFileFinder.FILES_MAX;
        for (int file = 0; file < files; file++) {
            append(file + ".log", "other\n");
            if (file % LogFileFinder.FILES_MAX == LogFileFinder.FILES_MAX - 1) {
                follow();
                nowMillis += LogFileTailer.LINGER_MILLIS;
                follow();
            }
            if (file == 3 * LogFileFinder.FILES_MAX) {
                Files.delete(folder.resolve("0.log"));
            }
        }

        stop();
        append("old.log", "two\n");
        follow();

        assertThat(project.texts).filteredOn(text -> !text.equals("other")).containsExactly("one", "two");
        assertThat(project.displacedPositions())
                .map(LogFileTailer.FilePosition::name)
                .contains("1.log")
                .doesNotContain("0.log");
    }

    @Test
    void openRejectsPathThroughSymlinkedDirectory() throws IOException {
        Path outside = Files.createDirectory(root.resolve("outside"));
        Files.writeString(outside.resolve("app.log"), "no\n");
        Files.createSymbolicLink(folder.resolve("link"), outside);
        Files.createDirectory(folder.resolve("plain"));
        append("plain/app.log", "yes\n");

        try (FileChannel file = LogFileFinder.openWithoutLinks(folder, folder.resolve("plain/app.log"))) {
            assertThat(file.size()).isEqualTo(4);
        }
        assertThatThrownBy(() -> LogFileFinder.openWithoutLinks(folder, folder.resolve("link/app.log")))
                .isInstanceOf(IOException.class);
    }

    @Test
    void tailingANamedPipeFailsBecauseItIsNotARegularFile() throws Exception {
        assertThat(new ProcessBuilder("mkfifo", folder.resolve("app.log").toString())
                        .start()
                        .waitFor())
                .isZero();

        assertThatThrownBy(this::follow).hasMessageContaining("not a regular file");
    }

    @Test
    void fileThatIsReadFromItsEndStillGivesItsColumnDirective() throws IOException {
        fromEnd = true;
        append("app.log", "#Software: IIS\n#Fields: date time s-ip\nold\n");
        follow();
        append("app.log", "new\n");
        follow();

        assertThat(project.texts).containsExactly("#Fields: date time s-ip", "new");
    }
}
