package io.synap.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
final class IncidentScorerIT {
    @Test
    void incidentScorerPythonUnitTestsPass() throws Exception {
        CheckoutProcessRunner.require("python3");

        assertThat(CheckoutProcessRunner.in("tests/incidents").run("python3", "-B", "-m", "unittest"))
                .containsPattern("Ran [1-9]\\d* tests");
    }
}
