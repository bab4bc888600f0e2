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
 * The quantized model all-MiniLM-L6-v2 on ONNX Runtime. Thread-safe. It encodes one text at a time, so it takes one core at most.
 *
 * <p>A vector is the mean of the vectors of the tokens, with one byte for each dimension.
 */
public final class MiniLmEncoder implements Encoder {
    private static final String FILE = "/all-minilm-l6-v2-q";
    private static final int DIMENSIONS = 384;

    private final OrtEnvironment environment;
    private final WordPieceTokenizer pieces;
    private final OrtSession session;

    /** Fair, so that a question does not wait for the thread that encodes a whole project. */
    private final Lock lock = new ReentrantLock(true);

    public MiniLmEncoder() throws IOException, OrtException, ReflectiveOperationException {
        try (InputStream tokenizer = resource("-tokenizer.json").openStream()) {
            pieces = new WordPieceTokenizer(tokenizer);
        }
        environment = OnnxRuntimeLoader.load();
        URL model = resource(".onnx");
        // The file has 23 MB, which a small heap cannot spare.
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

    private static URL resource(String ending) {
        return Objects.requireNonNull(
                MiniLmEncoder.class.getResource(FILE + ending), "the jar with the model is missing");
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
        long[] ids = pieces.encode(text);
        long[] ones = new long[ids.length];
        Arrays.fill(ones, 1);
        lock.lock();
        try (OnnxTensor tokens = tensor(ids);
                OnnxTensor mask = tensor(ones);
                OnnxTensor types = tensor(new long[ids.length]);
                OrtSession.Result result =
                        session.run(Map.of("input_ids", tokens, "attention_mask", mask, "token_type_ids", types))) {
            return mean(((OnnxTensor) result.get(0)).getFloatBuffer());
        } catch (OrtException e) {
            throw new IllegalStateException("the model has failed", e);
        } finally {
            lock.unlock();
        }
    }

    private OnnxTensor tensor(long[] values) throws OrtException {
        return OnnxTensor.createTensor(environment, new long[][] {values});
    }

    /** Only its direction counts, so it is scaled to the range of a byte. */
    private static byte[] mean(FloatBuffer tokens) {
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
        return product(first, second) / Math.sqrt((double) product(first, first) * product(second, second));
    }

    private static int product(byte[] one, byte[] other) {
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
