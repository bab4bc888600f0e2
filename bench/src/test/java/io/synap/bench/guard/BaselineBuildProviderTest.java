package io.synap.bench.guard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.ExecutableFinder;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses a real Git repository whose launcher script simulates a build by copying the only source file. */
@Tag("ci")
class BaselineBuildProviderTest {
    private static final String SOURCE = "server/src/main/source";

    @TempDir
    private Path home;

    private ChildProcessRegistry children;
    private BaselineBuildProvider builds;

    @BeforeEach
    void createRepository() throws Exception {
        assumeTrue(ExecutableFinder.isInstalled("git"), "git is not installed");
        children = new ChildProcessRegistry(home);
        builds = new BaselineBuildProvider(home, children, new PrintWriter(new StringWriter()));
        Files.createDirectories(home.resolve("server/src/main"));
        Files.writeString(home.resolve(".gitignore"), "target/\n");
        Files.writeString(
                home.resolve("synap"),
                "#!/bin/sh\ncd \"$(dirname \"$0\")\" && ! grep broken %s && cat %s >>built\n"
                        .formatted(SOURCE, SOURCE));
        assertThat(home.resolve("synap").toFile().setExecutable(true)).isTrue();
        git("init", "-q");
        commit(SOURCE, "one");
    }

    @Test
    void baselineDefaultsToPreviousCommitAndItsBuildIsCached() throws Exception {
        commit(SOURCE, "two");

        BaselineBuildProvider.Build build = builds.resolveBuild(Optional.empty());

        assertThat(build.name()).startsWith("HEAD~1 (");
        assertThat(builds.resolveBuild(Optional.of("HEAD~1"))).isEqualTo(build);
        assertThat(build.home().resolve("built")).hasContent("one");
    }

    @Test
    void dirtyWorkTreeUsesHeadAsBaseline() throws Exception {
        Files.writeString(home.resolve("server/src/main/untracked"), "");

        assertThat(builds.resolveBuild(Optional.empty()).name()).startsWith("HEAD (");
    }

    @Test
    void currentBuildIsReusedWhenBaselineCommitHasIdenticalSources() throws Exception {
        commit("README.md", "words");

        assertThat(builds.resolveBuild(Optional.empty()).home()).isEqualTo(home);
    }

    @Test
    void gitLineEndingWarningDoesNotCountAsSourceChange() throws Exception {
        commit(SOURCE, "two\n");
        git("config", "core.autocrlf", "true");
        Files.setLastModifiedTime(home.resolve(SOURCE), FileTime.fromMillis(0));

        assertThat(builds.resolveBuild(Optional.of("HEAD")).home()).isEqualTo(home);
    }

    @Test
    void failedBuildOfTheBaselineCommitIsNotCachedAsUsable() throws Exception {
        commit(SOURCE, "broken");
        commit(SOURCE, "fixed");

        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> builds.resolveBuild(Optional.empty()))
                    .hasMessageContainingAll("the build of HEAD~1", "broken");
        }
    }

    @Test
    void missingRepositoryShallowCloneAndUnknownCommitHaveDistinctErrors(@TempDir Path other) throws Exception {
        commit(SOURCE, "two");
        BaselineBuildProvider elsewhere =
                new BaselineBuildProvider(other, children, new PrintWriter(new StringWriter()));

        assertThatThrownBy(() -> elsewhere.resolveBuild(Optional.empty())).hasMessageContaining("has no git history");
        git("clone", "-q", "--depth=1", home.toUri().toString(), other.toString());
        assertThatThrownBy(() -> elsewhere.resolveBuild(Optional.empty())).hasMessageContaining("the clone is shallow");
        assertThatThrownBy(() -> builds.resolveBuild(Optional.of("--all")))
                .hasMessage("the history has no commit --all");
    }

    private void commit(String file, String content) throws Exception {
        Files.writeString(home.resolve(file), content);
        git("add", ".");
        git("-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "-qm", content);
    }

    private void git(String... words) throws Exception {
        ProcessBuilder git = new ProcessBuilder(
                Stream.concat(Stream.of("git"), Stream.of(words)).toList());
        git.environment().keySet().removeIf(name -> name.startsWith("GIT_"));
        git.environment().put("GIT_CONFIG_GLOBAL", "/dev/null");
        var _ = children.start(git.directory(home.toFile())).awaitSuccess("git", Duration.ofMinutes(1));
    }
}
