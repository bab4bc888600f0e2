package io.synap.logs.ingest.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogSourceDefinition;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.server.extension.LogServerFixture;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
final class DisplacedFilePositionsTest {
    @Test
    void positionsAboveTheSizeOfAnEventAreStoredAndShrinkAgain() {
        LogServerFixture server = LogServerFixture.shared();
        ProjectMetadataStore metadata = server.store().metadata();
        String definition = "{\"project\":\"" + server.newProject() + "\",\"id\":\"tail\"}";
        LogSourceDefinition source =
                SnakeCaseJson.read(definition.getBytes(StandardCharsets.UTF_8), LogSourceDefinition.class);
        List<LogFileTailer.FilePosition> positions = IntStream.range(0, 5000)
                .mapToObj(file -> new LogFileTailer.FilePosition("x".repeat(200) + file, "key", LogFileCursor.START))
                .toList();

        for (int from : new int[] {0, 4000, 5000}) {
            DisplacedFilePositions.write(metadata, source, positions.subList(from, 5000));

            assertThat(DisplacedFilePositions.read(metadata, source)).isEqualTo(positions.subList(from, 5000));
        }
    }
}
