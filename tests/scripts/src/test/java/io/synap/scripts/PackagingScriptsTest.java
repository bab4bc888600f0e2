package io.synap.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs functions of the scripts in {@code packaging} with the programs that macOS has. */
@Tag("ci")
final class PackagingScriptsTest {
    @TempDir
    Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"tar", "bsdtar"})
    void filesOfAnArchiveBelongToRoot(String program) throws Exception {
        CheckoutProcessRunner.require(program);
        Files.writeString(Files.createDirectory(folder.resolve("tree")).resolve("file"), "content");

        String listing = run("package.sh", """
            if [[ $(id -u) == 0 ]]; then chown -R 1001:1001 tree; fi
            tar() { command %s "$@"; }
            write_tar --directory tree file >archive
            command tar --list --verbose --numeric-owner --file archive
            """.formatted(program));

        assertThat(listing.lines()).singleElement().asString().contains(" 0/0 ").endsWith(" file");
    }

    @Test
    void buildHoldsItsLockWithoutTheProgramFlock() throws Exception {
        CheckoutProcessRunner.require("perl");
        CheckoutProcessRunner.require("flock");

        String printed = run("build.sh", """
            mkdir bin && ln -s "$(command -v perl)" "$(command -v mkdir)" "$(command -v rm)" bin
            home=$PWD flock=$(command -v flock) PATH=$PWD/bin
            try_lock() { if "$flock" --nonblock target/build.lock "$BASH" -c :; then echo free; else echo held; fi; }
            run_maven() { try_lock; }
            build again bench
            try_lock
            rm -r bin # JUnit warns of links that leave its directory
            """);

        assertThat(printed.lines()).containsExactly("held", "free");
    }

    @Test
    void changeOutsideTheServerModuleIsReportedOnlyUntilTheNextBuild() throws Exception {
        String printed = run("build.sh", """
            mkdir -p bin server/target/lib engine/src/main jdk/bin
            cp -r "${0%/*}" "${0%/*}/../synap" .
            printf '#!/bin/sh\\n' | tee bin/mvn >jdk/bin/java
            chmod +x bin/mvn jdk/bin/java
            cp "$JAVA_HOME/release" jdk
            export PATH=$PWD/bin:$PATH JAVA_HOME=$PWD/jdk
            touch -t 202001010000 server/target/synap-server.jar
            touch -t 202001020000 engine/src/main/changed
            ./synap version
            ./synap build
            ./synap version
            """);

        assertThat(printed).containsOnlyOnce("sources changed").containsSubsequence("sources changed", "building");
    }

    private String run(String script, String commands) throws IOException, InterruptedException {
        Path file = CheckoutProcessRunner.CHECKOUT.resolve("packaging").resolve(script);
        return new CheckoutProcessRunner(folder)
                .run("env", "LC_ALL=C", "bash", "-euc", "source \"$0\"\n" + commands, file.toString());
    }
}
