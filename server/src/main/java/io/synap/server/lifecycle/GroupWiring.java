package io.synap.server.lifecycle;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.account.AccountCopy;
import io.synap.server.account.Accounts;
import io.synap.server.audit.RoomAuditLog;
import io.synap.server.call.NameList;
import io.synap.server.call.kv.KeysOfGroups;
import io.synap.server.call.queue.QueueFamily;
import io.synap.server.call.stream.StreamFamily;
import io.synap.server.call.topic.TopicLists;
import io.synap.server.command.AccessControl;
import io.synap.server.command.CommandFlag;
import io.synap.server.command.CommandSpec;
import io.synap.server.completion.Completions;
import io.synap.server.config.AuthConfig;
import io.synap.server.node.Node;
import io.synap.server.pubsub.GroupBridge;
import io.synap.server.pubsub.PubSub;
import io.synap.server.shards.GroupOffice;
import io.synap.server.shards.GroupQuestions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Connects the features that have no single shard with the other groups of the cluster. Thread-safe. */
record GroupWiring(AuthConfig auth, Accounts accounts, PubSub pubSub, RoomAuditLog audit, Completions completions) {

    /** Before the office answers its first question. */
    void connect(GroupOffice office) {
        GroupQuestions questions = office.questions();
        Node node = questions.node();
        office.require(AccountCopy.start(accounts, auth.enabled(), questions));
        if (!auth.enabled()) {
            accounts.onClosed(() -> node.clients().disconnect(client -> true));
        }
        GroupBridge.connect(pubSub, questions);
        audit.connect(questions);
        completions.connect(questions);
        KeysOfGroups.serve(questions);
        for (NameList each : List.of(QueueFamily.QUEUES, StreamFamily.ROOMS, TopicLists.TOPICS, TopicLists.GROUPS)) {
            each.serve(questions);
        }
    }

    /** For a member with {@code auth.enabled: false}: it serves nobody while the first group asks for credentials. */
    record ClosedRule(Accounts accounts) implements AccessControl.Rule {
        @Override
        public @Nullable SynapException refusal(CommandSpec command, AccessControl.Client client) {
            return isOpen() || client.who().isInProcess() || command.has(CommandFlag.NO_AUTH)
                    ? null
                    : new SynapException(
                            ErrorCode.UNAUTHENTICATED,
                            "the cluster has accounts, and this server does not check them; start it with"
                                    + " auth.enabled: true");
        }

        @Override
        public boolean isOpen() {
            return !accounts.directory().isClosed();
        }
    }
}
