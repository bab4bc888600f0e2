package io.synap.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
final class ClientsIT {
    @Test
    void typeScriptClientTestSuitePasses() throws Exception {
        CheckoutProcessRunner.withNode("clients/typescript").assertTestsPass();
    }

    @Test
    void packagedJavaTypeScriptAndPythonClientsPassTheScenariosOfValues() throws Exception {
        CheckoutProcessRunner.require("python3");
        CheckoutProcessRunner.withNode("clients/typescript");

        // The nightly part packages runs all scenarios, also with the second API of the Java and Python clients.
        assertThat(CheckoutProcessRunner.in("clients/conformance")
                        .run("./run", "--from=packages", "-kvalues", "java", "typescript", "python"))
                .containsPattern("[1-9]\\d* passed, 0 failed");
    }

    @Test
    void pythonClientHasUpToDateGeneratedCodeAndPassesStaticChecks() throws Exception {
        CheckoutProcessRunner.require("mypy");
        CheckoutProcessRunner.require("ruff");
        CheckoutProcessRunner client = CheckoutProcessRunner.in("clients/python");

        client.run("python3", "generate.py", "--check");
        client.run("mypy", "--cache-dir", "../../target/mypy");
        client.run("ruff", "check", "--no-cache");
        client.run("ruff", "format", "--check", "--no-cache");
    }

    @Test
    void pythonClientTestSuitePasses() throws Exception {
        CheckoutProcessRunner.require("python3");

        assertThat(CheckoutProcessRunner.in("clients/python").run("python3", "-m", "unittest"))
                .containsPattern("Ran [1-9]\\d* tests")
                .doesNotContain("skipped=");
    }
}
