package io.synap.server.lifecycle.extension;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.Eventually;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ExtensionThreadPoolsTest {
    private static final CommandSpec READ =
            ExtensionDescriptorFactory.newGroup().read("logs.read", "");
    private static final int THREADS = 4;

    @Test
    void stalledLogExportsOfTwoProjectsDoNotBlockTheExportOfAThirdProject() throws Exception {
        CommandSpec export = READ.renamed("logs.export").with(CommandTrait.STREAMS, CommandTrait.WAITS);
        ExtensionThreadPools pools = new ExtensionThreadPools(1, 0);
        Callable<String> stalled = () -> {
            new Semaphore(0).acquire();
            return "";
        };
        try {
            for (int i = 0; i < 100; i++) {
                var _ = pools.run(export, i < 50 ? "first" : "second", stalled);
            }
            assertThat(pools.run(export, "quiet", () -> "answer").get()).isEqualTo("answer");

            var _ = pools.run(export, "third", stalled);
            assertThat(pools.isStarving(export)).isFalse();
            assertThat(pools.run(export, "quiet", () -> "answer")).isNotDone();
            assertThat(pools.isStarving(export)).isTrue();
        } finally {
            pools.close(Duration.ZERO);
        }
    }

    @Test
    void interruptedAndRefusedHandlersFailWithShuttingDown() {
        CommandSpec write = ExtensionDescriptorFactory.newGroup().write("logs.write", "");
        ExtensionThreadPools pools = new ExtensionThreadPools(1, 0);
        Callable<String> interrupted = () -> {
            pools.close(Duration.ZERO);
            throw new IOException("the body is incomplete");
        };

        CompletableFuture<String> started = pools.run(write, "shop", interrupted);
        Eventually.until(() -> started.isDone());
        CompletableFuture<String> refused = pools.run(write, "shop", interrupted);

        assertThat(started.exceptionNow()).hasMessage(ErrorCode.SHUTTING_DOWN.message());
        assertThat(refused.exceptionNow()).hasMessage(ErrorCode.SHUTTING_DOWN.message());
    }

    @Test
    void overloadedProjectDoesNotStarveOtherProjects() throws Exception {
        ExtensionThreadPools pools = new ExtensionThreadPools(1, 0);
        Semaphore ends = new Semaphore(0);
        Callable<String> slow = () -> {
            ends.acquire();
            return "";
        };
        try {
            for (int i = 0; i < THREADS; i++) {
                var _ = pools.run(READ, "busy", slow);
            }
            Eventually.until(() -> ends.getQueueLength() == THREADS);
            for (int i = 0; i < ExtensionThreadPools.REQUESTS_MAX / 2; i++) {
                assertThat(pools.run(READ, "busy", slow)).isNotDone();
            }
            assertThat(pools.run(READ, "busy", slow).exceptionNow()).hasMessageContaining("too many requests");

            CompletableFuture<String> other = pools.run(READ, "quiet", () -> "answer");
            ends.release(2);

            assertThat(other.get()).isEqualTo("answer");
        } finally {
            pools.close(Duration.ZERO);
        }
    }
}
