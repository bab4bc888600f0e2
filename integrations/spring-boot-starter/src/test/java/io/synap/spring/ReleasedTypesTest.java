package io.synap.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.testoutput.PublicJavaTypes;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class ReleasedTypesTest {
    @Test
    void publicTypesOfTheLatestReleaseStillExist() throws IOException {
        assertThat(PublicJavaTypes.removedSinceReleases("io.synap.spring")).isEmpty();
    }
}
