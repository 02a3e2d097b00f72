package dev.coracle.entities.reads;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.entities.Command;
import dev.coracle.entities.Entities;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class PageCostTest {
    private static final LongAdder CONSTRUCTED = new LongAdder();

    record Article(String text) {
        Article {
            CONSTRUCTED.increment();
        }
    }

    sealed interface Request {}

    record Write() implements Request, Command<Article, Void> {
        @Override
        public Void run(Entity<Article> article) {
            article.set(new Article("text"));
            return null;
        }
    }

    @Test
    void aPageFromManyShardsDecodesAboutAsManyStatesAsItReturns() {
        EntityType<Article> type = EntityType.of(Orders.NAME, Article.class, Request.class);
        try (OrderCluster cluster = new OrderCluster(1, 3, 16, type)) {
            Entities<Article> articles = cluster.operate(() -> Entities.of(cluster.client, type));
            List<String> keys =
                    IntStream.range(1000, 1800).mapToObj(i -> "k" + i).toList();
            keys.stream()
                    .map(key -> articles.of(key).call(new Write()))
                    .toList()
                    .forEach(cluster::join);
            CONSTRUCTED.reset();

            assertThat(cluster.join(articles.list("", 50)).keys()).isEqualTo(keys.subList(0, 50));
            assertThat(CONSTRUCTED.sumThenReset()).isEqualTo(50);

            assertThat(cluster.join(articles.where("text", "text").list("", 50)).keys())
                    .isEqualTo(keys.subList(0, 50));
            assertThat(CONSTRUCTED.sum()).isLessThan(200);
        }
    }
}
