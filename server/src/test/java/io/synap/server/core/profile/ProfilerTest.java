package io.synap.server.core.profile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class ProfilerTest {
    private long[] kept = {};

    private void work() {
        long[] numbers = new long[1000];
        for (int i = 1; i < numbers.length; i++) {
            numbers[i] = numbers[i - 1] * 31 + kept.length;
        }
        kept = numbers;
    }

    /** A busy machine may not let this thread run during one recording. */
    private JsonNode profileOfWork(String event) throws IOException {
        for (int attempt = 0; attempt < 50; attempt++) {
            CompletableFuture<byte[]> result =
                    new Profiler(event, Duration.ofMillis(300), true).start().toCompletableFuture();
            while (!result.isDone()) {
                work();
            }
            JsonNode profile = new ObjectMapper().readTree(result.join());
            if (profile.get("collapsed").asText().contains("ProfilerTest.work")) {
                return profile;
            }
        }
        throw new AssertionError("no profile has the busy method");
    }

    @Test
    void profilingIsRejectedWhenDiskSpaceIsLow() {
        assertThatThrownBy(() -> Profiler.ensureDiskSpace(64 << 20)).hasMessage("64 MiB are free, but 192 are needed");
    }

    @Test
    void defaultSamplerIsNotTheExperimentalOne() {
        try (TestServer server = TestServer.inMemory()) {
            JsonNode profile = server.ask("POST /api/v1/profile?duration_ms=100");

            assertThat(profile.path("sampler").asText()).isEqualTo("execution");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"cpu", "java"})
    void flameGraphContainsTheMethodThatWasBusyDuringProfiling(String event) throws IOException {
        assertThat(profileOfWork(event).get("flame_graph").asText()).contains("ProfilerTest.work");
    }

    @Test
    @Tag("ci")
    void allocationStackEndsWithTheAllocatedType() throws IOException {
        assertThat(profileOfWork("alloc").get("collapsed").asText()).contains("ProfilerTest.work;new long[] ");
    }

    @Test
    void secondRecordingIsRefusedUntilTheFirstIsCancelled() {
        Profiler first = new Profiler("cpu", Duration.ofMinutes(5), false);
        CompletableFuture<byte[]> result = first.start().toCompletableFuture();
        Profiler second = new Profiler("cpu", Duration.ofMillis(100), false);
        assertThatThrownBy(second::start).hasMessageContaining("another profile");
        first.cancel();
        assertThat(result.join()).isNotEmpty();
        assertThat(second.start().toCompletableFuture().join()).isNotEmpty();
    }

    @ParameterizedTest
    @EnumSource
    @Tag("ci")
    void jfrRecordingContainsOnlySampleEvents(JfrSampleType sampleType, @TempDir Path folder) throws IOException {
        Path file = folder.resolve("recording.jfr");
        RecordedProfile profile = new RecordedProfile(sampleType);
        try (Recording recording = new Recording()) {
            sampleType.enable(recording, Duration.ofMillis(4), 500);
            recording.start();
            for (int i = 0; i < 50_000; i++) {
                work();
            }
            recording.stop();
            recording.dump(file);
        }
        assertThat(RecordingFile.readAllEvents(file))
                .extracting(event -> event.getEventType().getName())
                .isSubsetOf(sampleType.event(), JfrSampleType.LOST);
        profile.read(file);
    }
}
