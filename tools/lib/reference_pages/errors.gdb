# Prints the error table, one "error STATUS|CODE|RETRYABLE|TITLE|DETAIL" a line. The program is not run.
set print elements unlimited
set $i = 1
while $i < sizeof('err.c'::rows) / sizeof('err.c'::rows[0])
    set $row = &'err.c'::rows[$i]
    printf "error %d|%s|%d|%s|", $row->status, $row->code, $row->retryable, $row->title
    if 'err.c'::details[$i]
        printf "%s", 'err.c'::details[$i]
    end
    printf "\n"
    set $i = $i + 1
end
