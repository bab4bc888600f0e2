package io.synap.jobs;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.extension.command.ExtensionRequest;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JobTypeTest {
    /** A caller with every queue permission except CONFIGURE. */
    private static final class Publisher implements ExtensionRequest.Caller {
        @Override
        public boolean hasPermission(Permission permission, String project) {
            return false;
        }

        @Override
        public void require(Permission permission, String project) {
            throw new SynapException(ErrorCode.NO_PERMISSION);
        }

        @Override
        public void requireQueue(Permission permission, String queue) {
            if (permission == Permission.CONFIGURE) {
                throw new SynapException(ErrorCode.NO_PERMISSION, "configure on " + queue);
            }
        }

        @Override
        public void publishCompletion(String type, boolean succeeded, Map<String, Object> data) {}
    }

    @Test
    void submittingWebhookJobRequiresConfigurePermission() {
        JobType webhook = JobType.of("hook", JobType.WEBHOOK, "", "", 0);
        JobType.of("mail", JobType.WORKER, "", "", 0).requirePermission(new Publisher(), Permission.WRITE);
        webhook.requirePermission(new Publisher(), Permission.READ);
        assertThatThrownBy(() -> webhook.requirePermission(new Publisher(), Permission.WRITE))
                .hasMessageContaining("configure on {logs}:jobs:hook");
    }
}
