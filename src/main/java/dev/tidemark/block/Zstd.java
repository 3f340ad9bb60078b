package dev.tidemark.block;

import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import com.github.luben.zstd.util.Native;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Compresses the bodies of blocks. An instance holds the library's contexts, and buffers outside the heap, because a
 * native call on an array holds up garbage collections. The static methods suit any thread.
 */
public final class Zstd {
    private static final Pool<Zstd> SPARE = new Pool<>(Zstd::create, Zstd::close);

    private final ZstdCompressCtx compressor = new ZstdCompressCtx().setLevel(1);
    private final ZstdCompressCtx quick = new ZstdCompressCtx().setLevel(-1);
    private final ZstdDecompressCtx decompressor = new ZstdDecompressCtx();
    private ByteBuffer plain = ByteBuffer.allocateDirect(0);
    private ByteBuffer packed = ByteBuffer.allocateDirect(0);

    private Zstd() {}

    private static Zstd create() {
        load(null);
        return new Zstd();
    }

    /**
     * Loads the native library, which takes some milliseconds the first time. For that, it is copied to the temporary directory.
     *
     * @param spare takes the copy if the temporary directory is read-only or allows no programs
     * @throws UnsatisfiedLinkError with the remedy. It is no exception, so that no reader takes it for a damaged block
     */
    public static void load(@Nullable Path spare) {
        try {
            try {
                Native.load();
            } catch (LinkageError e) {
                Native.load(spare == null ? null : spare.toFile());
            }
        } catch (LinkageError e) {
            throw new UnsatisfiedLinkError(
                    "zstd's native library can't be loaded. Name a writable directory that allows"
                            + " programs (no noexec) with JDK_JAVA_OPTIONS=-Djava.io.tmpdir=DIR. The cause: "
                            + String.valueOf(e.getMessage()).lines().findFirst().orElse(""));
        }
    }

    /**
     * Compresses a body, unless that doesn't make it shorter.
     *
     * @param free number of bytes that stay free at the start of the result
     * @param quickly true to leave out the coding of single bytes, which takes most of the time for a small body
     * @param body writes {@code length} bytes
     */
    static byte[] deflate(int free, int length, boolean quickly, Consumer<ByteBuffer> body) {
        Zstd zstd = SPARE.take();
        try {
            zstd.makeRoom(length);
            body.accept(zstd.plain);
            int compressed = (quickly ? zstd.quick : zstd.compressor)
                    .compressDirectByteBuffer(
                            zstd.packed, 0, zstd.packed.limit(), zstd.plain, 0, zstd.plain.position());
            int stored = Math.min(length, compressed);
            byte[] bytes = new byte[free + stored];
            (stored < length ? zstd.packed : zstd.plain).get(0, bytes, free, stored);
            return bytes;
        } finally {
            SPARE.giveBack(zstd);
        }
    }

    /** @throws IllegalArgumentException unless the bytes from {@code from} to {@code end} inflate to exactly that length */
    static void inflate(byte[] stored, int from, int end, byte[] to, int length) {
        Zstd zstd = SPARE.take();
        try {
            zstd.makeRoom(length);
            zstd.packed.put(stored, from, end - from);
            int inflated =
                    zstd.decompressor.decompressDirectByteBuffer(zstd.plain, 0, length, zstd.packed, 0, end - from);
            ColumnReader.check(inflated == length);
            zstd.plain.get(0, to, 0, length);
        } catch (ZstdException damaged) {
            throw new IllegalArgumentException(damaged.getMessage(), damaged);
        } finally {
            SPARE.giveBack(zstd);
        }
    }

    private void makeRoom(int length) {
        if (plain.capacity() < length) {
            int room = Math.max(64 << 10, Integer.highestOneBit(length - 1) << 1);
            packed = ByteBuffer.allocateDirect(room + room / 128);
            plain = ByteBuffer.allocateDirect(room);
        }
        plain.clear().limit(length);
        packed.clear();
    }

    private void close() {
        compressor.close();
        quick.close();
        decompressor.close();
    }
}
