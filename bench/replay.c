/*
 * Replays the topic t to JSON lines through the C library:
 *
 *     replay DIRECTORY [NAME VALUE]...
 */
#include <err.h>
#include <krc.h>

int main(int argc, char **argv)
{
    krc_config *config = krc_config_new();
    krc_error error;
    if (argc % 2 != 0 || config == nullptr)
        errx(2, "usage: replay DIRECTORY [NAME VALUE]...");
    for (int i = 2; i < argc; i += 2)
        if (krc_config_set(config, argv[i], argv[i + 1], &error) < 0)
            errx(2, "%s", error.message);
    const krc_replay_options options = {argv[1], .topics = (const char *[]){"t"}, .topic_count = 1};
    if (krc_replay_topics(config, &options, nullptr, &error) < 0)
        errx(1, "%s", error.message);
    krc_config_free(config);
}
