package io.synap.server.core.topology;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which rejections make a group count as a copy. */
final class GroupRecognitionTest {
    private final GroupRecognition recognition = new GroupRecognition();

    @Test
    void rejectionThatArrivesAfterTheRemovalOfItsGroupIsIgnored() {
        recognition.retain(List.of(2));
        assertThat(recognition.markRejectedBy(2, "a copy")).isTrue();

        recognition.retain(List.of());
        assertThat(recognition.markRejectedBy(2, "a copy")).isFalse();
        assertThat(recognition.isCopy()).isFalse();

        recognition.retain(List.of(2));
        assertThat(recognition.markRejectedBy(2, "a copy")).isTrue();
    }
}
