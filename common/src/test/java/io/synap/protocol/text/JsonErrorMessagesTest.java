package io.synap.protocol.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class JsonErrorMessagesTest {
    @Test
    void parseErrorKeepsLineAndColumnButOmitsJacksonBoilerplate() {
        assertThat(JsonErrorMessages.simplify("expected close marker for Object (start marker at [Source: REDACTED"
                        + " (`StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION` disabled); line: 3, column: 17])"))
                .isEqualTo("expected close marker for Object (start marker at line 3, column 17)");
    }
}
