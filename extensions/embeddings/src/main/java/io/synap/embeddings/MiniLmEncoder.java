package io.synap.embeddings;

import ai.onnxruntime.OnnxTensor;
import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtException;
import ai.onnxruntime.OrtSession;
import io.synap.analysis.meaning.Encoder;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.Arena;
import java.net.URL;
import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Runs the quantized all-MiniLM-L6-v2 model on ONNX Runtime. Encodes one text at a time, so it uses at most one core.
 * Thread-safe.
 *
 * <p>An embedding is the mean-pooled token vector, quantized to one byte per dimension.
 */
public final class MiniLmEncoder implements Encoder {
    private static final String FILE = "/all-minilm-l6-v2-q";
    private static final int DIMENSIONS = 384;

    private final OrtEnvironment environment;
    private final WordPieceTokenizer wordPieceTokenizer;
    private final OrtSession session;

    /** A fair lock, so that a search query is not starved by a thread that embeds a whole project. */
    private final Lock lock = new ReentrantLock(true);

    public MiniLmEncoder() throws IOException, OrtException, ReflectiveOperationException {
        try (InputStream tokenizer = resource("-tokenizer.json").openStream()) {
            wordPieceTokenizer = new WordPieceTokenizer(tokenizer);
        }
        environment = OnnxRuntimeLoader.load();
        URL model = resource(".onnx");
        // Load the 23 MB model off-heap.
        try (Arena arena = Arena.ofConfined();
                InputStream in = model.openStream();
                OrtSession.SessionOptions options = new OrtSession.SessionOptions()) {
            ByteBuffer bytes = arena.allocate(model.openConnection().getContentLengthLong())
                    .asByteBuffer();
            for (byte[] part = in.readNBytes(1 << 16); part.length > 0; part = in.readNBytes(1 << 16)) {
                bytes.put(part);
            }
            options.setIntraOpNumThreads(1);
            session = environment.createSession(bytes.flip(), options);
        }
    }

    private static URL resource(String suffix) {
        return Objects.requireNonNull(
                MiniLmEncoder.class.getResource(FILE + suffix), "the jar with the model is missing");
    }

    @Override
    public String name() {
        return "all-MiniLM-L6-v2";
    }

    @Override
    public double similarityMin() {
        return 0.2;
    }

    @Override
    public byte[] encode(String text) {
        long[] ids = wordPieceTokenizer.encode(text);
        long[] attentionMask = new long[ids.length];
        Arrays.fill(attentionMask, 1);
        lock.lock();
        try (OnnxTensor tokens = tensor(ids);
                OnnxTensor mask = tensor(attentionMask);
                OnnxTensor types = tensor(new long[ids.length]);
                OrtSession.Result result =
                        session.run(Map.of("input_ids", tokens, "attention_mask", mask, "token_type_ids", types))) {
            return meanPool(((OnnxTensor) result.get(0)).getFloatBuffer());
        } catch (OrtException e) {
            throw new IllegalStateException("the model has failed", e);
        } finally {
            lock.unlock();
        }
    }

    private OnnxTensor tensor(long[] values) throws OrtException {
        return OnnxTensor.createTensor(environment, new long[][] {values});
    }

    /** Mean-pools the token vectors and scales the result to int8. Cosine similarity is unaffected by scaling. */
    private static byte[] meanPool(FloatBuffer tokens) {
        double[] sums = new double[DIMENSIONS];
        for (int i = 0; i < tokens.limit(); i++) {
            sums[i % DIMENSIONS] += tokens.get(i);
        }
        double largest = Arrays.stream(sums).map(Math::abs).max().orElseThrow();
        byte[] vector = new byte[DIMENSIONS];
        for (int i = 0; i < DIMENSIONS; i++) {
            vector[i] = (byte) Math.round(Byte.MAX_VALUE * sums[i] / largest);
        }
        return vector;
    }

    @Override
    public double similarity(byte[] first, byte[] second) {
        return dotProduct(first, second) / Math.sqrt((double) dotProduct(first, first) * dotProduct(second, second));
    }

    private static int dotProduct(byte[] one, byte[] other) {
        int sum = 0;
        for (int i = 0; i < DIMENSIONS; i++) {
            sum += one[i] * other[i];
        }
        return sum;
    }

    @Override
    public void close() {
        lock.lock();
        try {
            session.close();
        } catch (OrtException e) {
            throw new IllegalStateException("the model cannot be closed", e);
        } finally {
            lock.unlock();
        }
    }
}
