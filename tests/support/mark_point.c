/*
 * libcheck writes the place of each assertion that holds to a file, which takes most of the time of
 * many tests.  It needs that only to say where a test crashed: link with MARK_POINTS=1 then.
 */
void __wrap__mark_point(const char *file, int line);

void __wrap__mark_point(const char *file, int line)
{
    (void)file, (void)line;
}
