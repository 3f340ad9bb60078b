package dev.tidemark.livelog.redis;

/** The parts of {@link Replicas.Witness} that most fakes don't need. */
public interface BareWitness extends Replicas.Witness {
    @Override
    default boolean vouchesForReplicas() {
        return false;
    }

    @Override
    default boolean hasOnePrimary() {
        return false;
    }
}
