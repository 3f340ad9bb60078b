package dev.tidemark.simulation;

import static dev.tidemark.simulation.StreamKind.SPREAD;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.StreamName;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Backups beside other clients. {@link BackupPromises} checks each run. */
class BackupScriptsTest {
    @Test
    void aSpreadStreamThatIsDeletedDuringItsFirstBackupLeavesNoDamage() throws Exception {
        NodeScene.play(scene -> {
            for (int moment = 0; moment < 36; moment += 3) {
                History stream = scene.create(SPREAD);
                AtomicInteger left = new AtomicInteger(moment);
                assertTrue(scene.backups().run(true, new BackupRequests.Meanwhile() {
                    @Override
                    public void beside(StreamName copied) {
                        if (left.getAndDecrement() == 0) {
                            scene.await(scene.writers().delete(stream));
                        }
                    }
                }));
                assertTrue(stream.isGone);
            }
        });
    }
}
