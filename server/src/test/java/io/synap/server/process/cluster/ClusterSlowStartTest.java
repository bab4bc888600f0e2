package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.process.JavaAgents;
import io.synap.server.process.MethodEntryTransformer;
import io.synap.server.process.MethodEntryTransformer.Hook;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.instrument.Instrumentation;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Tag("nightly")
class ClusterSlowStartTest {
    /** Holds the thread that starts the member until Ratis has elected it. */
    public static final class SlowStartAgent {
        private static final String HELD = "the start was held until the election";
        private static final CountDownLatch ELECTED = new CountDownLatch(1);

        private SlowStartAgent() {}

        public static void premain(String data, Instrumentation classes) {
            classes.addTransformer(new MethodEntryTransformer(List.of(
                    hook("io/synap/replication/raft/MembershipMonitor", "start", "hold"),
                    hook("io/synap/server/cluster/membership/ClusterMemberRuntime", "becomeLeader", "release"))));
        }

        private static Hook hook(String owner, String method, String action) {
            ClassDesc agent = ClassDesc.of(SlowStartAgent.class.getName());
            return new Hook(owner, method, code -> code.invokestatic(agent, action, ConstantDescs.MTD_void));
        }

        public static void hold() throws InterruptedException {
            ELECTED.await();
            LoggerFactory.getLogger(SlowStartAgent.class).warn(HELD);
        }

        public static void release() {
            ELECTED.countDown();
        }
    }

    @Test
    void memberElectedLeaderDuringStartupAcceptsWrites(@TempDir Path folder) throws IOException {
        Path data = folder.resolve("n1");
        String[] settings = {"cluster.enabled=true", "cluster.nodes=[n1@127.0.0.1:" + TestPorts.free() + "]"};
        try (ServerProcess first = ServerProcess.start(data, settings)) {
            awaitWrite(first);
        }
        JavaAgents.add(SlowStartAgent.class, data);

        try (ServerProcess second = ServerProcess.start(data, settings)) {
            awaitWrite(second);
            assertThat(second.log()).contains(SlowStartAgent.HELD);
        }
    }

    private static void awaitWrite(ServerProcess member) {
        Eventually.holds(() -> {
            try (RespClient client = new RespClient(member.respPort(), 60_000)) {
                return "OK".equals(client.call("SET", "key", "value"));
            }
        });
    }
}
