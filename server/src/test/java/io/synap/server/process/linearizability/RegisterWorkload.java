package io.synap.server.process.linearizability;

import io.synap.server.process.ClusterProcesses;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.RespClient.ErrorReply;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Keys that clients write and read, with their histories. Thread-safe. */
final class RegisterWorkload implements ClusterWorkload {
    static final int KEYS = 20;

    private final List<RegisterHistory> histories =
            Stream.generate(RegisterHistory::new).limit(KEYS).toList();
    private final AtomicLong values = new AtomicLong();
    private final String prefix;

    RegisterWorkload(String prefix) {
        this.prefix = prefix;
    }

    boolean use(RespClient leader, Random random) throws IOException {
        return random.nextBoolean() ? write(leader, random.nextInt(KEYS)) : read(leader, random);
    }

    boolean write(RespClient leader, int key) throws IOException {
        String value = Long.toString(values.incrementAndGet());
        long begin = System.nanoTime();
        Object reply;
        try {
            reply = leader.call("SET", prefix + "key" + key, value);
        } catch (IOException e) {
            histories.get(key).mayHaveWritten(value, begin);
            throw e;
        }
        if (reply instanceof ErrorReply refused) {
            if (Stream.of("READONLY", "LOADING", "MOVED", "TRYAGAIN").noneMatch(refused.message()::startsWith)) {
                histories.get(key).mayHaveWritten(value, begin);
            }
            return false;
        }
        histories.get(key).wrote(value, begin, System.nanoTime());
        return true;
    }

    /** Asks for the role too, so that a leader that was paused answers both before it notices that it does not lead any more. */
    boolean read(RespClient leader, Random random) throws IOException {
        int key = random.nextInt(KEYS);
        long begin = System.nanoTime();
        leader.send("ROLE");
        leader.send("GET", prefix + "key" + key);
        leader.flush();
        boolean leads = ClusterProcesses.leads(leader.receive());
        @Nullable Object reply = leader.receive();
        if (!leads || reply instanceof ErrorReply) {
            return false;
        }
        histories.get(key).read((String) reply, begin, System.nanoTime());
        return true;
    }

    /** With {@code cluster.reads: member}, a follower answers this from its own copy. */
    void readByHttp(ClusterProcesses members, int member, int key, int replyMillisMax) throws IOException {
        long begin = System.nanoTime();
        HttpURLConnection request =
                members.request(member, "/kv/" + prefix + "key" + key + "?raw=true", replyMillisMax);
        int status = request.getResponseCode();
        try (InputStream body = status < 400 ? request.getInputStream() : request.getErrorStream()) {
            String text = body == null ? "" : new String(body.readAllBytes(), StandardCharsets.UTF_8);
            boolean found = status == 200 && text.length() >= request.getContentLength();
            if (!found && !text.contains("KEY_NOT_FOUND")) {
                throw new IOException(status + " " + text);
            }
            histories.get(key).read(found ? text : null, begin, System.nanoTime());
        }
    }

    @Override
    public int size() {
        return histories.stream().mapToInt(RegisterHistory::size).sum();
    }

    @Override
    public List<String> verify(RespClient leader) throws IOException {
        List<String> wrong = new ArrayList<>();
        for (int i = 0; i < KEYS; i++) {
            long begin = System.nanoTime();
            Object last = leader.call("GET", prefix + "key" + i);
            if (last instanceof ErrorReply refused) {
                throw new IOException(refused.message());
            }
            histories.get(i).read((String) last, begin, System.nanoTime());
            if (!histories.get(i).isLinearizable()) {
                wrong.add("no single server can have answered this for key" + i + ":\n" + histories.get(i));
            }
        }
        return wrong;
    }
}
