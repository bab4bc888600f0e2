package io.synap.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.testoutput.PublicJavaTypes;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class ReleasedTypesIT {
    @Test
    void publicTypesOfTheLatestReleaseStillExist() throws IOException {
        assertThat(PublicJavaTypes.removedSinceReleases("io.synap.junit")).isEmpty();
    }
}
