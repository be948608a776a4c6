/*
 * Says what there is instead of a mistyped command, action or flag.
 */
#include "cmd/common/mistyped.h"

#include <stdio.h>
#include <string.h>

#include "cmd/common/library.h"
#include "cmd/common/report.h"

static const char copy_group[] =
    "to copy a group, use krc offsets export -g OLD | krc offsets import -g NEW, which "
    "commits at once unless you add --dry-run";

/* Commands and actions of rpk and kafkactl, and what krc has instead. */
static const struct {
    const char *command, *words, *instead;
} foreign_words[] = {
    {"", "group|groups|consumer-groups|lag", "use krc offsets groups, or krc offsets lag -g GROUP"},
    {"", "get|list|describe|cluster|metadata", "use krc topics or krc offsets groups"},
    {"", "reset|seek|rewind", "use krc offsets reset"},
    {"", "export|import|migrate|translate", "it is an action of krc offsets"},
    {"", "cat|tail|head|grep", "use krc read -t TOPIC"},
    {"", "transactions", "use krc txns"},
    {"", "count|wc", "use krc read -t TOPIC --count"},
    {"", "produce", "krc only reads, except for krc restore"},
    {"offsets", "describe",
     "use krc offsets list -g GROUP, or krc offsets groups for the total lag"},
    {"offsets", "seek", "use krc offsets reset"},
    {"offsets", "copy|clone", copy_group},
    {"topics", "list|ls", "krc topics alone lists all topics"},
    {"topics", "describe", "krc topics -t TOPIC shows its partitions, but not its settings"},
    {"topics", "consume", "use krc read -t TOPIC"},
    {"topics", "create|delete|alter", "krc topics only shows topics"},
    {"txns", "list|ls", "krc txns alone lists the open transactions"},
};

const char *cmd_instead_of_word(const struct cmd_command *command, const char *word)
{
    for (size_t i = 0; i < sizeof foreign_words / sizeof *foreign_words; i++)
        if (strcmp(foreign_words[i].command, command == NULL ? "" : command->name) == 0 &&
            cmd_is_listed(foreign_words[i].words, word))
            return foreign_words[i].instead;
    return NULL;
}

/* Two wrong letters can make another word, even the opposite one, as in --encode and --decode.  So can
 * one wrong letter in the "no" or "to" at the beginning. */
static bool is_misspelling(const struct krc_nearest *nearest)
{
    return krc_nearest_is_near(nearest) && nearest->distance <= 1 &&
           (strncmp(nearest->to, "no", 2) == 0) == (strncmp(nearest->name, "no", 2) == 0);
}

int cmd_refuse_word(const struct cmd_command *command, const char *word)
{
    struct krc_nearest nearest = krc_nearest(word);
    char names[200] = "", before[40] = "";
    size_t len = 0, skip = 0;
    if (command != NULL)
        skip = (size_t)snprintf(before, sizeof before, "%s: ", command->name) - 1;
    for (const struct cmd_command *c = NULL; (c = cmd_next_action(command, c)) != NULL;) {
        krc_nearest_consider(&nearest, c->name + skip, strlen(c->name + skip));
        len += (size_t)snprintf(names + len, sizeof names - len, len == 0 ? "%s" : ", %s",
                                c->name + skip);
    }
    if (len == 0)
        return cmd_usage("%sunexpected argument \"%s\"", before, word);
    const char *what = command == NULL ? "command" : "action";
    if (word[0] == '\0')
        return cmd_usage("%sno %s: use one of %s", before, what, names);
    const char *instead = cmd_instead_of_word(command, word);
    if (instead != NULL)
        return cmd_usage("%sunknown %s \"%s\": %s", before, what, word, instead);
    if (is_misspelling(&nearest))
        return cmd_usage("%sunknown %s \"%s\"; did you mean \"%s\"?", before, what, word,
                         nearest.name);
    return cmd_usage("%sunknown %s \"%s\": use one of %s", before, what, word, names);
}

/* ---- Flags ----------------------------------------------------------------------------------- */

/* Flags of kcat and of Kafka's tools, and what krc has instead. */
static const struct {
    const char *flags; /* each between blanks */
    const char *instead;
} foreign[] = {
    {" -C ", "krc read always consumes"},
    {" -G ", "krc read -g GROUP -t TOPIC reads from the group's offsets; with --join it also "
             "becomes a member, and moves the group"},
    {" -L --list ", "krc topics lists topics; krc offsets groups lists groups"},
    {" --describe ", "use krc topics or krc offsets groups"},
    {" -Q ", "use krc offsets at, such as krc offsets at @-1h"},
    {" --members --state ", "krc offsets list shows members, and krc offsets groups states"},
    {" --export ", "use krc offsets export, which prints the committed offsets, not a plan"},
    {" -n --num ", "krc read -c N stops after N records"},
    {" --from-timestamp --to-timestamp ", "use -o @TIME and --until @TIME"},
    {" --key-encoding --value-encoding ", "use -J --encoding base64"},
    {" --separator ", "use -K DELIMITER after keys, and -D DELIMITER after values"},
    {" --debug ", "use --trace all"},
    {" --regex ", "use -t ^REGEX"},
    {" --reset-offsets ", "use krc offsets reset"},
    {" --delete --delete-offsets ", "use krc offsets delete"},
    {" -P --producer.config ", "krc only reads, except for krc restore"},
    {" --property --formatter --formatter-property --print-keys --print-headers "
     "--print-timestamps ",
     "use -J for keys, headers and timestamps, -K DELIMITER for keys, or -f FORMAT"},
    {" --include --whitelist ", "use -t ^REGEX"},
    {" --consumer.config --consumer-config ", "use -F FILE"},
    {" --consumer-property ", "use -X NAME=VALUE"},
    {" --skip-message-on-error ", "use --skip-corrupt"},
    {" --key-deserializer --value-deserializer ", "use --decode key=TYPE,value=TYPE"},
    {" --all-groups ", "krc offsets list, export and groups have all groups without -g; lag, reset "
                       "and migrate take this flag"},
    {" --all-topics ", "all topics are the default: leave out -t"},
    {" --files ", "use -d DIR"},
    {" --print-data-log --deep-iteration ", "use krc verify --records"},
    {" --offsets-decoder --transaction-log-decoder --cluster-metadata-decoder "
     "--share-group-state-decoder ",
     "krc verify --records decodes the topics that -t names"},
    {" --broker-list --brokers ", "use -b HOST:PORT"},
    {" --zookeeper ", "use -b HOST:PORT of a broker"},
};

/* Guesses whose meaning depends on the command. */
static const struct {
    const char *commands, *flags, *instead;
} guesses[] = {
    {"read|replay|txns abort", "--all-topics", "use -t '^.*'"},
    {"read|replay", "--since|--after|--start|--begin|--start-time|--from-time|--from-datetime",
     "use -o @TIME, such as -o @-2h"},
    {"read|replay", "--start-offset|--from-offset", "use -o N"},
    {"read|replay", "--committed|--read-committed", "leave it out, because that is the default"},
    {"read", "--uncommitted|--read-uncommitted", "use --isolation-level read_uncommitted"},
    {"read|replay", "--end|--stop|--end-time|--to-time|--end-offset",
     "use --until N or --until @TIME"},
    {"read|replay", "--last", "use --tail N for records, or -o @-2h for a time"},
    {"read|replay", "--limit", "use -c N"},
    {"read|replay", "-H|--filter-header", "use --header NAME=VALUE"},
    {"read", "--no-commit|--nocommit|--no-auto-commit|--no-join|--read-only|--peek",
     "leave it out, because krc read moves no group in Kafka unless a flag asks for that"},
    {"read", "-k", "use -K DELIMITER to print keys, or use --key KEY to select one"},
    {"read|replay", "-k|--filter-key", "use --key KEY"},
    {"read|replay", "--filter-value", "use --grep TEXT"},
    {"read|replay", "--filter|--search|--match|--contains|--value",
     "use --key KEY, --header NAME=VALUE or --grep TEXT"},
    {"read", "--out|--output|--file|--output-file",
     "redirect standard output, whose form -J, --csv or -f chooses, or use krc replay --to DIR"},
    {"replay|backup",
     "--out|--output|--out-dir|--output-dir|--dir|--dest|--destination|--target|--file",
     "use --to DIR"},
    {"offsets lag|offsets list", "--total|--sum|--summary",
     "krc offsets groups shows the total lag"},
    {"offsets lag|offsets groups", "-o|--output", "for JSON, use -J"},
    {"offsets lag|offsets list|offsets groups", "--csv",
     "use -J for JSON lines, or krc offsets export for the committed offsets as CSV"},
    {"offsets export", "--csv", "leave it out, because CSV is the default"},
    {"offsets reset", "-o|--offset", "use --to-offset N"},
    {"offsets reset", "--newest|--latest|--end|--to-newest|--to-last|--to-end", "use --to-latest"},
    {"offsets reset",
     "--oldest|--earliest|--from-beginning|--to-oldest|--to-first|--to-start|--to-beginning",
     "use --to-earliest"},
    {"offsets reset", "--to-time|--to-timestamp|--from-timestamp", "use --to-datetime TIME"},
    {"offsets reset", "--to-file", "use --from-file FILE"},
    {"offsets reset", "--to-group", copy_group},
    {"offsets migrate|offsets translate|compare",
     "--from-bootstrap-server|--source-bootstrap-server|--target-bootstrap-server",
     "-b names the source, and --to-bootstrap-server names the copy"},
    {"files|points|verify", "-b|--bootstrap-server", "leave it out, because this needs no cluster"},
    {"txns abort", "-d|--log-dir", "a log directory cannot be changed; name a cluster with -b"},
    {"verify", "--from", "use -d DIR"},
    {"txns abort", "-o|--offset", "use --start-offset N"},
    {"prune", "--until", "use --before @TIME"},
    {"offsets migrate", "--save-offsets", "--report FILE saves the offsets, for --undo"},
    {"backup|prune", "--delete", "--keep DURATION says what stays, and the rest is deleted"},
};

static const char *instead_of(const struct cmd_command *command, const char *typed)
{
    char word[44];
    for (size_t i = 0; command != NULL && i < sizeof guesses / sizeof *guesses; i++)
        if (cmd_is_listed(guesses[i].commands, command->name) &&
            cmd_is_listed(guesses[i].flags, typed))
            return guesses[i].instead;
    snprintf(word, sizeof word, " %s ", typed);
    for (size_t i = 0; i < sizeof foreign / sizeof *foreign; i++)
        if (strstr(foreign[i].flags, word) != NULL)
            return foreign[i].instead;
    return NULL;
}

static bool has_flag(const struct cmd_command *command, const char *typed,
                     struct krc_nearest *nearest)
{
    for (const struct cmd_section *s = command->sections; s != NULL && s->flags != NULL; s++)
        for (const struct cmd_flag *flag = s->flags; flag->set != NULL; flag++) {
            if (cmd_flag_is(flag, typed) && cmd_flag_is_used(flag, command->name))
                return true;
            if (nearest != NULL && flag->name != NULL && cmd_flag_is_used(flag, command->name))
                krc_nearest_consider(nearest, flag->name, strlen(flag->name));
        }
    return false;
}

/* The first command, or action of one, that has the flag; `self`'s sisters first. */
static const struct cmd_command *command_with(const struct cmd_command *self, const char *typed)
{
    const struct cmd_command *found = NULL;
    for (const struct cmd_command *c = NULL; (c = cmd_next_action(NULL, c)) != NULL;) {
        bool is_sister = self != NULL && strncmp(self->name, c->name, strlen(c->name)) == 0;
        if (found == NULL && has_flag(c, typed, NULL))
            found = c;
        for (const struct cmd_command *a = NULL; (a = cmd_next_action(c, a)) != NULL;)
            if (is_sister && has_flag(a, typed, NULL))
                return a;
            else if (found == NULL && has_flag(a, typed, NULL))
                found = a;
    }
    return found;
}

int cmd_refuse_flag(const struct cmd_command *command, const char *typed)
{
    const char *instead = instead_of(command, typed);
    struct krc_nearest nearest = krc_nearest(typed + strspn(typed, "-"));
    if (command == NULL && instead != NULL)
        return cmd_usage("unknown flag %s: %s", typed, instead);
    if (command == NULL)
        return command_with(NULL, typed) == NULL
                   ? cmd_usage("unknown flag %s", typed)
                   : cmd_usage("no command before %s: use krc read %s ...", typed, typed);
    (void)has_flag(command, typed, &nearest);
    if (instead != NULL)
        return cmd_usage("%s: unknown flag %s: %s", command->name, typed, instead);
    const struct cmd_command *other = command_with(command, typed);
    if (other != NULL)
        return cmd_usage("%s: does not use %s, which is a flag of krc %s", command->name, typed,
                         other->name);
    if (is_misspelling(&nearest))
        return cmd_usage("%s: unknown flag %s; did you mean --%s?", command->name, typed,
                         nearest.name);
    return cmd_usage("%s: unknown flag %s", command->name, typed);
}
