package dev.tidemark.cli.input;

import java.io.IOException;
import java.io.InputStream;

/** A stream that is made from another one, block by block. */
public abstract class BlockInput extends InputStream {
    protected final InputStream in;

    protected BlockInput(InputStream in) {
        this.in = in;
    }

    @Override
    public abstract int read(byte[] into, int at, int length) throws IOException;

    @Override
    public final int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public final void close() throws IOException {
        in.close();
    }
}
