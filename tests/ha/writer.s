# Boot sector: writes an ID of this boot and a counter to sector 1 of its disk, about four times per second.
# If it then reads another ID, another guest has written since its first write. It copies that to sector 2.
# Its own ID with another counter is old data from the storage. It copies that to sector 3.
.code16
.set BUFFER, 0x8000
.set READ, 0x0201
.set WRITE, 0x0301
.globl _start
_start:
    xor %ax, %ax
    mov %ax, %ds
    mov %ax, %es
    rdtsc
    mov %eax, %esi
    xor %edi, %edi
next:
    inc %edi
    mov %esi, BUFFER
    mov %edi, BUFFER + 4
    mov $WRITE, %ax
    mov $2, %cx # the BIOS counts sectors from 1
    call disk
    sti
.rept 4
    hlt
.endr
    mov $READ, %ax
    call disk
    mov $3, %cx
    cmp BUFFER, %esi
    jne record
    cmp BUFFER + 4, %edi
    je next
    mov $4, %cx
record:
    mov $WRITE, %ax
    call disk
    jmp next
disk:
    pushal
    mov $BUFFER, %bx
    mov $0x80, %dx
    int $0x13
    popal
    jc disk
    ret
.org 510
.word 0xaa55
