package io.synap.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
final class ClientsIT {
    @Test
    void typeScriptClientWorks() throws Exception {
        Script.withNode("clients/typescript").assertTestsPass();
    }

    @Test
    void pythonClientIsFormattedAndTyped() throws Exception {
        Script.require("mypy");
        Script.require("ruff");
        Script client = Script.in("clients/python");

        client.run("mypy", "--cache-dir", "../../target/mypy");
        client.run("ruff", "check", "--no-cache");
        client.run("ruff", "format", "--check", "--no-cache");
    }

    @Test
    void pythonClientWorks() throws Exception {
        Script.require("python3");

        assertThat(Script.in("clients/python").run("python3", "-m", "unittest"))
                .containsPattern("Ran [1-9]\\d* tests")
                .doesNotContain("skipped=");
    }
}
